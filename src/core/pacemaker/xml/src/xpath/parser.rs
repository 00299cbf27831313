//! Parses tokens into a tree of expressions (XPath 1.0, 2 and 3).

use super::{
    DEPTH_MAX, LENGTH_MAX, XPathError,
    expression::{Axis, Expression, Function, Operator, Path, Start, Step, Test},
    lexer::{Placed, Token, tokens},
};

const AXES: [(&str, Axis); 13] = [
    ("ancestor", Axis::Ancestor),
    ("ancestor-or-self", Axis::AncestorOrSelf),
    ("attribute", Axis::Attribute),
    ("child", Axis::Child),
    ("descendant", Axis::Descendant),
    ("descendant-or-self", Axis::DescendantOrSelf),
    ("following", Axis::Following),
    ("following-sibling", Axis::FollowingSibling),
    ("namespace", Axis::Namespace),
    ("parent", Axis::Parent),
    ("preceding", Axis::Preceding),
    ("preceding-sibling", Axis::PrecedingSibling),
    ("self", Axis::Itself),
];

/// Binary operators from lowest to highest precedence. Those in one row are left-associative.
const LEVELS: [&[(&str, Operator)]; 6] = [
    &[("or", Operator::Or)],
    &[("and", Operator::And)],
    &[("=", Operator::Equal), ("!=", Operator::NotEqual)],
    &[("<", Operator::Less), ("<=", Operator::LessOrEqual), (">", Operator::Greater), (">=", Operator::GreaterOrEqual)],
    &[("+", Operator::Add), ("-", Operator::Subtract)],
    &[("*", Operator::Multiply), ("div", Operator::Divide), ("mod", Operator::Modulo)],
];

/// Parses a whole expression. Fails if it is invalid, too long or too deep.
pub(super) fn parse(text: &str) -> Result<Expression, XPathError> {
    if text.len() > LENGTH_MAX {
        return Err(XPathError::TooLong);
    }
    let mut parser = Parser { tokens: tokens(text)?, next: 0, end: text.len(), depth: 0 };
    let expression = parser.parse_expression()?;
    if parser.peek().is_some() { Err(parser.error("expected the end of the expression")) } else { Ok(expression) }
}

struct Parser<'a> {
    tokens: Vec<Placed<'a>>,
    next: usize,
    end: usize,
    depth: usize,
}

impl<'a> Parser<'a> {
    fn peek(&self) -> Option<&Token<'a>> {
        self.tokens.get(self.next).map(|(_, token)| token)
    }

    /// Returns whether the next token is this symbol or operator.
    fn is_next(&self, symbol: &str) -> bool {
        matches!(self.peek(), Some(Token::Symbol(found) | Token::Operator(found)) if *found == symbol)
    }

    /// Consumes the next token if it is this symbol or operator. Returns whether it was.
    fn accept(&mut self, symbol: &str) -> bool {
        let found = self.is_next(symbol);
        self.next += usize::from(found);
        found
    }

    /// Consumes this symbol or operator. Returns a syntax error if another token is next.
    fn expect(&mut self, symbol: &str) -> Result<(), XPathError> {
        if self.accept(symbol) { Ok(()) } else { Err(self.error(&format!("expected {symbol}"))) }
    }

    /// Returns a syntax error at the next token, or at the end of the text.
    fn error(&self, reason: &str) -> XPathError {
        let position = self.tokens.get(self.next).map_or(self.end, |(position, _)| *position);
        XPathError::Syntax { position: position + 1, reason: reason.to_owned() }
    }

    /// Parses an expression with operators of any precedence. Fails if more than [`DEPTH_MAX`] are nested.
    fn parse_expression(&mut self) -> Result<Expression, XPathError> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(XPathError::TooDeep);
        }
        let expression = self.parse_level(0)?;
        self.depth -= 1;
        Ok(expression)
    }

    /// Parses an expression whose operators have at least the precedence of row `level` of [`LEVELS`].
    fn parse_level(&mut self, level: usize) -> Result<Expression, XPathError> {
        if level == LEVELS.len() {
            return self.parse_unary();
        }

        let first = self.parse_level(level + 1)?;
        let mut rest = Vec::new();
        while let Some(operator) = self.accept_operator(level) {
            rest.push((operator, self.parse_level(level + 1)?));
        }
        Ok(join(first, rest))
    }

    /// Consumes and returns the next token if it is an operator in row `level` of [`LEVELS`].
    fn accept_operator(&mut self, level: usize) -> Option<Operator> {
        let (_, operator) = LEVELS[level].iter().find(|(symbol, _)| self.is_next(symbol))?;
        // `*` can also be a name test; the lexer distinguishes them
        if matches!(self.peek(), Some(Token::Symbol("*"))) {
            return None;
        }
        self.next += 1;
        Some(*operator)
    }

    /// Parses any minus signs and then a path or a union of paths.
    fn parse_unary(&mut self) -> Result<Expression, XPathError> {
        let mut signs = 0_usize;
        while self.accept("-") {
            signs += 1;
        }
        let mut left = self.parse_union()?;
        // each sign converts to a number; two signs cancel each other out
        for _ in 0..signs.min(2 - signs % 2) {
            left = Expression::Negate(Box::new(left));
        }
        Ok(left)
    }

    /// Parses one path, or several that are joined by `|`.
    fn parse_union(&mut self) -> Result<Expression, XPathError> {
        let first = self.parse_path()?;
        if !self.is_next("|") {
            return Ok(first);
        }

        let mut paths = vec![first];
        while self.accept("|") {
            paths.push(self.parse_path()?);
        }
        Ok(Expression::Union(paths))
    }

    /// Parses a location path, or a primary expression with the predicates and steps after it.
    fn parse_path(&mut self) -> Result<Expression, XPathError> {
        if self.starts_primary() {
            let primary = self.parse_primary()?;
            let predicates = self.parse_predicates()?;
            let mut steps = Vec::new();
            if self.is_next("/") || self.is_next("//") {
                self.parse_steps_after_slash(&mut steps)?;
            }
            if predicates.is_empty() && steps.is_empty() {
                return Ok(primary);
            }
            return Ok(Expression::Path(Path { start: Start::Filter(Box::new(primary), predicates), steps }));
        }
        let mut steps = Vec::new();
        if self.is_next("//") {
            self.parse_steps_after_slash(&mut steps)?;
            return Ok(Expression::Path(Path { start: Start::Document, steps }));
        }
        if self.accept("/") {
            if self.starts_step() {
                self.parse_relative_path(&mut steps)?;
            }
            return Ok(Expression::Path(Path { start: Start::Document, steps }));
        }
        self.parse_relative_path(&mut steps)?;
        Ok(Expression::Path(Path { start: Start::Context, steps }))
    }

    /// Returns whether a primary expression follows and not a step. Node tests look like functions.
    fn starts_primary(&self) -> bool {
        match self.peek() {
            Some(Token::Number(_) | Token::Literal(_) | Token::Symbol("(")) => true,
            Some(Token::Name(name)) => {
                let is_call = matches!(self.tokens.get(self.next + 1), Some((_, Token::Symbol("("))));
                is_call && !matches!(*name, "node" | "text" | "comment" | "processing-instruction")
            }
            _ => false,
        }
    }

    /// Parses a number, a literal, a function call or an expression in parentheses.
    fn parse_primary(&mut self) -> Result<Expression, XPathError> {
        let token = self.peek().cloned();
        match token {
            Some(Token::Number(number)) => {
                self.next += 1;
                Ok(Expression::Number(number))
            }
            Some(Token::Literal(text)) => {
                self.next += 1;
                Ok(Expression::Literal(text.into()))
            }
            Some(Token::Name(name)) => self.parse_call(name),
            _ => {
                self.expect("(")?;
                let inner = self.parse_expression()?;
                self.expect(")")?;
                Ok(inner)
            }
        }
    }

    /// Parses a call, whose `name` is the next token. Fails for an unknown function or a wrong number of arguments.
    fn parse_call(&mut self, name: &str) -> Result<Expression, XPathError> {
        let function = Function::named(name).ok_or_else(|| self.error(&format!("unknown function: {name}()")))?;
        let at_name = self.error("");
        self.next += 1;
        self.expect("(")?;
        let mut arguments = Vec::new();
        if !self.is_next(")") {
            arguments.push(self.parse_expression()?);
            while self.accept(",") {
                arguments.push(self.parse_expression()?);
            }
        }
        self.expect(")")?;
        match (function.accepts_argument_count(arguments.len()), at_name) {
            (true, _) => Ok(Expression::Call(function, arguments)),
            (false, XPathError::Syntax { position, .. }) => {
                let reason = format!("wrong number of arguments for {name}(): {}", arguments.len());
                Err(XPathError::Syntax { position, reason })
            }
            (false, error) => Err(error),
        }
    }

    /// Parses and appends steps as long as `/` or `//` follows.
    fn parse_steps_after_slash(&mut self, steps: &mut Vec<Step>) -> Result<(), XPathError> {
        loop {
            if self.accept("//") {
                let test = Test::Node;
                steps.push(Step { axis: Axis::DescendantOrSelf, test, predicates: Vec::new() });
            } else if !self.accept("/") {
                return Ok(());
            }
            let step = self.parse_step()?;
            push_step(steps, step);
        }
    }

    /// Parses and appends a first step without a slash, and all steps after it.
    fn parse_relative_path(&mut self, steps: &mut Vec<Step>) -> Result<(), XPathError> {
        let step = self.parse_step()?;
        steps.push(step);
        self.parse_steps_after_slash(steps)
    }

    /// Returns whether the next token can begin a step.
    fn starts_step(&self) -> bool {
        matches!(self.peek(), Some(Token::Name(_) | Token::Symbol("." | ".." | "@" | "*")))
    }

    /// Parses `.`, `..`, or an optional axis with a node test and predicates.
    fn parse_step(&mut self) -> Result<Step, XPathError> {
        let abbreviated = |axis| Step { axis, test: Test::Node, predicates: Vec::new() };
        if self.accept(".") {
            return Ok(abbreviated(Axis::Itself));
        }
        if self.accept("..") {
            return Ok(abbreviated(Axis::Parent));
        }
        let axis = if self.accept("@") { Axis::Attribute } else { self.parse_axis()? };
        let test = self.parse_node_test()?;
        let predicates = self.parse_predicates()?;
        Ok(Step { axis, test, predicates })
    }

    /// Parses `NAME::`. Without it, consumes nothing and returns the child axis.
    fn parse_axis(&mut self) -> Result<Axis, XPathError> {
        let Some(Token::Name(name)) = self.peek().cloned() else { return Ok(Axis::Child) };
        if !matches!(self.tokens.get(self.next + 1), Some((_, Token::Symbol("::")))) {
            return Ok(Axis::Child);
        }
        let axis = AXES.iter().find(|(known, _)| *known == name).map(|(_, axis)| *axis);
        let axis = axis.ok_or_else(|| self.error(&format!("unknown axis: {name}")))?;
        self.next += 2;
        Ok(axis)
    }

    /// Parses `*`, a name or a node type such as `text()`.
    fn parse_node_test(&mut self) -> Result<Test, XPathError> {
        if self.accept("*") {
            return Ok(Test::Any);
        }
        let Some(Token::Name(name)) = self.peek().cloned() else {
            return Err(self.error("expected a step"));
        };
        self.next += 1;
        if !self.accept("(") {
            return Ok(Test::Name(name.into()));
        }
        let test = match name {
            "node" => Test::Node,
            "text" => Test::Text,
            "comment" => Test::Comment,
            "processing-instruction" => {
                self.next += usize::from(matches!(self.peek(), Some(Token::Literal(_))));
                Test::Instruction
            }
            _ => return Err(self.error(&format!("unknown node test: {name}()"))),
        };
        self.expect(")")?;
        Ok(test)
    }

    /// Parses any number of expressions in brackets.
    fn parse_predicates(&mut self) -> Result<Vec<Expression>, XPathError> {
        let mut predicates = Vec::new();
        while self.accept("[") {
            predicates.push(self.parse_expression()?);
            self.expect("]")?;
        }
        Ok(predicates)
    }
}

/// Joins operands into the simplest expression that has their meaning.
fn join(first: Expression, rest: Vec<(Operator, Expression)>) -> Expression {
    if let (Expression::Path(Path { start: Start::Context, steps }), [(Operator::Equal, Expression::Literal(value))]) =
        (&first, rest.as_slice())
        && let [Step { axis: Axis::Attribute, test: Test::Name(name), predicates }] = steps.as_slice()
        && predicates.is_empty()
    {
        return Expression::AttributeEquals { name: name.clone(), value: value.clone() };
    }
    if rest.is_empty() { first } else { Expression::Chain(Box::new(first), rest) }
}

/// Adds a step. Combines `//name` into one step over all descendants if no predicate depends on the position among siblings.
fn push_step(steps: &mut Vec<Step>, step: Step) {
    let is_after_slashes = steps.last().is_some_and(|last| {
        last.axis == Axis::DescendantOrSelf && last.test == Test::Node && last.predicates.is_empty()
    });
    if is_after_slashes && step.axis == Axis::Child && !step.predicates.iter().any(Expression::depends_on_position) {
        steps.pop();
        steps.push(Step { axis: Axis::Descendant, ..step });
    } else {
        steps.push(step);
    }
}

impl Expression {
    /// Returns whether it may depend on a node's position as a predicate, as numbers do.
    fn depends_on_position(&self) -> bool {
        self.may_be_number() || self.uses_position()
    }

    /// Returns whether the result is a number, which a predicate compares with the node's position.
    fn may_be_number(&self) -> bool {
        match self {
            Expression::Negate(_) | Expression::Number(_) => true,
            Expression::Chain(_, rest) => matches!(
                rest.last(),
                Some((
                    Operator::Add | Operator::Subtract | Operator::Multiply | Operator::Divide | Operator::Modulo,
                    _
                ))
            ),
            Expression::Call(function, _) => function.yields_number(),
            Expression::Union(_)
            | Expression::Literal(_)
            | Expression::Path(_)
            | Expression::AttributeEquals { .. } => false,
        }
    }

    /// Returns whether the expression calls `position()` or `last()` outside of its own predicates.
    fn uses_position(&self) -> bool {
        match self {
            Expression::Negate(inner) => inner.uses_position(),
            Expression::Chain(first, rest) => {
                first.uses_position() || rest.iter().any(|(_, operand)| operand.uses_position())
            }
            Expression::Union(paths) => paths.iter().any(Expression::uses_position),
            Expression::Call(function, arguments) => {
                function.is_position() || arguments.iter().any(Expression::uses_position)
            }
            // the predicates of a path have positions of their own
            Expression::Path(Path { start: Start::Filter(inner, _), .. }) => inner.uses_position(),
            Expression::Number(_)
            | Expression::Literal(_)
            | Expression::Path(_)
            | Expression::AttributeEquals { .. } => false,
        }
    }
}
