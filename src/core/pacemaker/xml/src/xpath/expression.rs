//! The parts of an expression, as the parser creates them (XPath 1.0, 2 to 4).

#[derive(Clone, Debug)]
pub(super) enum Expression {
    /// Operands joined by operators of equal precedence. The list is flat, so its length needs no stack.
    Chain(Box<Expression>, Vec<(Operator, Expression)>),
    /// Node sets joined by `|`.
    Union(Vec<Expression>),
    /// `@name = 'value'`, which most predicates consist of.
    AttributeEquals {
        name: Box<str>,
        value: Box<str>,
    },
    Negate(Box<Expression>),
    Number(f64),
    Literal(Box<str>),
    Call(Function, Vec<Expression>),
    Path(Path),
}

impl Expression {
    /// Returns whether each path of the expression ends with a step that only elements pass.
    pub(super) fn is_for_elements(&self) -> bool {
        match self {
            Expression::Union(parts) => parts.iter().all(Expression::is_for_elements),
            Expression::Path(path) => path
                .steps
                .last()
                .is_some_and(|step| step.axis != Axis::Attribute && matches!(step.test, Test::Any | Test::Name(_))),
            _ => false,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operator {
    Or,
    And,
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    Add,
    Subtract,
    Multiply,
    Divide,
    Modulo,
}

#[derive(Clone, Debug)]
pub(super) struct Path {
    pub(super) start: Start,
    pub(super) steps: Vec<Step>,
}

#[derive(Clone, Debug)]
pub(super) enum Start {
    /// The context node.
    Context,
    Document,
    /// The result of an expression, filtered by predicates.
    Filter(Box<Expression>, Vec<Expression>),
}

#[derive(Clone, Debug)]
pub(super) struct Step {
    pub(super) axis: Axis,
    pub(super) test: Test,
    pub(super) predicates: Vec<Expression>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Axis {
    Ancestor,
    AncestorOrSelf,
    Attribute,
    Child,
    Descendant,
    DescendantOrSelf,
    Following,
    FollowingSibling,
    Namespace,
    Parent,
    Preceding,
    PrecedingSibling,
    Itself,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Test {
    /// `*`: any element, or any attribute on the attribute axis.
    Any,
    Name(Box<str>),
    Node,
    Text,
    Comment,
    /// `processing-instruction()`, which no tree contains.
    Instruction,
}

macro_rules! functions {
    ($($function:ident $name:literal $min:literal..=$max:literal,)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(super) enum Function {
            $($function,)*
        }

        impl Function {
            /// Returns the function with this name in XPath, or `None` if it is unknown or unsupported.
            pub(super) fn named(name: &str) -> Option<Function> {
                match name {
                    $($name => Some(Function::$function),)*
                    _ => None,
                }
            }

            /// Returns whether the function can be called with `count` arguments.
            pub(super) fn accepts_argument_count(self, count: usize) -> bool {
                match self {
                    $(Function::$function => ($min..=$max).contains(&count),)*
                }
            }
        }
    };
}

functions! {
    Last "last" 0..=0,
    Position "position" 0..=0,
    Count "count" 1..=1,
    Id "id" 1..=1,
    LocalName "local-name" 0..=1,
    NamespaceUri "namespace-uri" 0..=1,
    Name "name" 0..=1,
    String "string" 0..=1,
    Concat "concat" 2..=1_000_000,
    StartsWith "starts-with" 2..=2,
    Contains "contains" 2..=2,
    SubstringBefore "substring-before" 2..=2,
    SubstringAfter "substring-after" 2..=2,
    Substring "substring" 2..=3,
    StringLength "string-length" 0..=1,
    NormalizeSpace "normalize-space" 0..=1,
    Translate "translate" 3..=3,
    Boolean "boolean" 1..=1,
    Not "not" 1..=1,
    True "true" 0..=0,
    False "false" 0..=0,
    Lang "lang" 1..=1,
    Number "number" 0..=1,
    Sum "sum" 1..=1,
    Floor "floor" 1..=1,
    Ceiling "ceiling" 1..=1,
    Round "round" 1..=1,
}

impl Function {
    /// Returns whether this is `position()` or `last()`, which depend on the context's position or size.
    pub(super) fn is_position(self) -> bool {
        matches!(self, Function::Last | Function::Position)
    }

    pub(super) fn yields_number(self) -> bool {
        use Function::{Ceiling, Count, Floor, Last, Number, Position, Round, StringLength, Sum};
        matches!(self, Last | Position | Count | StringLength | Number | Sum | Floor | Ceiling | Round)
    }
}
