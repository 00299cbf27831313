//! Evaluates expressions on a document.

use super::{
    XPathError,
    budget::StepBudget,
    expression::{Axis, Expression, Operator, Path, Start, Step},
    ids::Ids,
    nodes::{self, Item, Order, passes, visit_axis},
    value::{SPACES, Value, compare},
};
use crate::document::Document;
use std::collections::HashMap;

/// The context in which an expression is evaluated.
#[derive(Clone, Copy, Debug)]
pub(super) struct Context {
    /// The context node. `None` at the start, where paths begin at the document.
    pub(super) item: Option<Item>,
    /// Position of the node among `size` nodes, counted from 1.
    pub(super) position: usize,
    pub(super) size: usize,
}

pub(super) struct Evaluation<'a> {
    pub(super) document: &'a Document,
    pub(super) budget: StepBudget,
    order: Order,
    ids: Ids<'a>,
    /// Results of paths that start at the document, by the paths' addresses. They are the same for all nodes for which a
    /// predicate is evaluated.
    found: HashMap<*const Path, Vec<Item>>,
}

impl<'a> Evaluation<'a> {
    pub(super) fn new(document: &'a Document) -> Evaluation<'a> {
        Evaluation {
            document,
            budget: StepBudget::default(),
            order: Order::default(),
            ids: Ids::default(),
            found: HashMap::new(),
        }
    }

    /// Evaluates a whole query. There is no context node, so relative paths find nothing.
    pub(super) fn evaluate_query(&mut self, expression: &Expression) -> Result<Value, XPathError> {
        self.evaluate(expression, Context { item: None, position: 1, size: 1 })
    }

    /// Evaluates an expression in a context. An absolute path in a predicate is evaluated only once.
    pub(super) fn evaluate(&mut self, expression: &Expression, context: Context) -> Result<Value, XPathError> {
        match expression {
            Expression::Number(number) => self.budget.spend(1).map(|()| Value::Number(*number)),
            Expression::Literal(text) => self.budget.spend_text(text.len()).map(|()| Value::Text(text.to_string())),
            Expression::Negate(inside) => {
                let number = self.evaluate(inside, context)?.number(self.document, &mut self.budget)?;
                Ok(Value::Number(-number))
            }
            Expression::Chain(first, rest) => self.evaluate_chain(first, rest, context),
            Expression::Union(paths) => self.evaluate_union(paths, context).map(Value::Nodes),
            Expression::AttributeEquals { name, value } => {
                self.budget.spend_text(value.len())?;
                let is_equal = matches!(context.item, Some(Item::Node(node)) if self.document.attribute(node, name) == Some(value));
                Ok(Value::Boolean(is_equal))
            }
            Expression::Call(function, arguments) => {
                self.budget.spend(1)?;
                self.call(*function, arguments, context)
            }
            Expression::Path(path) if matches!(path.start, Start::Document) && context.item.is_some() => {
                let known = std::ptr::from_ref(path);
                if !self.found.contains_key(&known) {
                    let found = self.evaluate_path(path, context)?;
                    self.found.insert(known, found);
                }
                let found = self.found.get(&known).cloned().unwrap_or_default();
                self.budget.spend_text(found.len())?;
                Ok(Value::Nodes(found))
            }
            Expression::Path(path) => self.evaluate_path(path, context).map(Value::Nodes),
        }
    }

    /// Applies operators from left to right. `and` and `or` end at the first operand that decides the result.
    fn evaluate_chain(
        &mut self,
        first: &Expression,
        rest: &[(Operator, Expression)],
        context: Context,
    ) -> Result<Value, XPathError> {
        let mut left = self.evaluate(first, context)?;
        for (operator, operand) in rest {
            match operator {
                Operator::Or if left.boolean() => return Ok(Value::Boolean(true)),
                Operator::And if !left.boolean() => return Ok(Value::Boolean(false)),
                _ => {}
            }
            let right = self.evaluate(operand, context)?;
            left = self.apply(*operator, &left, &right)?;
        }
        Ok(left)
    }

    /// Returns the nodes of all paths in document order, without duplicates.
    fn evaluate_union(&mut self, paths: &[Expression], context: Context) -> Result<Vec<Item>, XPathError> {
        let mut items = Vec::new();
        for path in paths {
            let found = self.evaluate(path, context)?.nodes()?;
            self.budget.spend(found.len())?;
            items.extend(found);
        }
        self.order.sort(self.document, &mut items, &mut self.budget)?;
        Ok(items)
    }

    /// Returns the elements whose IDs a value lists, in document order. Each node of a set is such a list.
    pub(super) fn find_by_ids(&mut self, value: &Value) -> Result<Vec<Item>, XPathError> {
        let (document, budget) = (self.document, &mut self.budget);
        let lists = match value {
            Value::Nodes(items) => {
                items.iter().map(|item| nodes::text(document, *item, budget)).collect::<Result<_, _>>()?
            }
            _ => vec![value.text(document, budget)?],
        };

        let mut items = Vec::new();
        for id in lists.iter().flat_map(|list| list.split(SPACES)) {
            items.extend(self.ids.find(document, id, budget)?.map(Item::Node));
        }
        self.order.sort(document, &mut items, budget)?;
        Ok(items)
    }

    /// Applies an operator. For `and` and `or`, the left value has not decided the result.
    fn apply(&mut self, operator: Operator, left: &Value, right: &Value) -> Result<Value, XPathError> {
        let (document, budget) = (self.document, &mut self.budget);
        let mut numbers = || Ok((left.number(document, budget)?, right.number(document, budget)?));
        let number = match operator {
            Operator::Add => numbers().map(|(left, right)| left + right),
            Operator::Subtract => numbers().map(|(left, right)| left - right),
            Operator::Multiply => numbers().map(|(left, right)| left * right),
            Operator::Divide => numbers().map(|(left, right)| left / right),
            Operator::Modulo => numbers().map(|(left, right)| left % right),
            Operator::Or | Operator::And => return Ok(Value::Boolean(right.boolean())),
            _ => return compare(document, operator, left, right, budget).map(Value::Boolean),
        };
        number.map(Value::Number)
    }

    /// Returns the nodes that a path selects, in document order.
    fn evaluate_path(&mut self, path: &Path, context: Context) -> Result<Vec<Item>, XPathError> {
        let mut items = match &path.start {
            Start::Document => vec![Item::Document],
            Start::Context => context.item.into_iter().collect(),
            Start::Filter(expression, predicates) => {
                let mut items = self.evaluate(expression, context)?.nodes()?;
                for predicate in predicates {
                    items = self.filter(items, predicate)?;
                }
                items
            }
        };
        self.budget.spend(path.steps.len())?;
        for step in &path.steps {
            items = self.evaluate_step(step, &items)?;
        }
        Ok(items)
    }

    /// Returns the nodes that a step selects from any of the nodes in `from`, in document order without duplicates.
    fn evaluate_step(&mut self, step: &Step, from: &[Item]) -> Result<Vec<Item>, XPathError> {
        let mut found = Vec::new();
        for item in from {
            let mut candidates = Vec::new();
            let (document, budget) = (self.document, &mut self.budget);
            visit_axis(document, step.axis, *item, |candidate| {
                if passes(document, candidate, &step.test) {
                    candidates.push(candidate);
                }
                budget.spend(1)
            })?;
            for predicate in &step.predicates {
                candidates = self.filter(candidates, predicate)?;
            }
            found.append(&mut candidates);
        }
        let is_backwards =
            matches!(step.axis, Axis::Ancestor | Axis::AncestorOrSelf | Axis::Preceding | Axis::PrecedingSibling);
        // several starting nodes or a backward axis cause another order than the document's, and duplicates; the attributes of
        // sorted nodes are sorted
        if is_backwards || (from.len() > 1 && !matches!(step.axis, Axis::Attribute | Axis::Itself)) {
            self.order.sort(self.document, &mut found, &mut self.budget)?;
        }
        Ok(found)
    }

    /// Returns the nodes for which a predicate is true or equal to their position.
    fn filter(&mut self, items: Vec<Item>, predicate: &Expression) -> Result<Vec<Item>, XPathError> {
        self.budget.spend(1)?;
        let size = items.len();
        let mut kept = Vec::new();
        for (index, item) in items.into_iter().enumerate() {
            self.budget.spend(1)?;
            let position = index + 1;
            let is_match = match self.evaluate(predicate, Context { item: Some(item), position, size })? {
                Value::Number(number) => number == position as f64,
                value => value.boolean(),
            };
            if is_match {
                kept.push(item);
            }
        }
        Ok(kept)
    }
}
