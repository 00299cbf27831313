//! How the active resources of an executor were started. Only Systole's executor lists that, and it also stores it in this form.

use super::{ACTION, Registration, USER_DATA};
use core_cib_model::values::{append_pairs, pairs_in};
use core_xml::{Document, Element};
use std::collections::BTreeMap;

const ACTIVATION: &str = "activation";

/// The last start, promotion or `migrate_from` of a resource that has not been stopped since. Without one, a probe that has found
/// the resource active counts as its start or promotion.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Activation {
    /// Id of the resource.
    pub resource: String,
    /// Action of the agent.
    pub action: String,
    /// What the client has sent with it.
    pub user_data: String,
    /// Class of the agent.
    pub class: Option<String>,
    /// Provider of the agent, if its class has providers.
    pub provider: Option<String>,
    /// Name of the agent.
    pub kind: Option<String>,
    /// The parameters with which the resource runs, without those of the cluster.
    pub parameters: BTreeMap<String, String>,
}

impl Activation {
    /// Appends the activation to the root of a document.
    pub fn append_to(&self, document: &mut Document) {
        let registration = Registration {
            id: Some(&self.resource),
            class: self.class.as_deref(),
            provider: self.provider.as_deref(),
            kind: self.kind.as_deref(),
        };
        let operation = [(ACTION, Some(self.action.as_str())), (USER_DATA, Some(self.user_data.as_str()))];
        let attributes = registration.attributes().into_iter().chain(operation);
        let attributes = attributes.filter_map(|(name, value)| Some((name, value?)));

        let element = document.append_element_with(document.root(), ACTIVATION, attributes);
        append_pairs(document, element, &self.parameters);
    }

    /// Returns the complete activations below the root of a document.
    pub fn all_in(document: &Document) -> impl Iterator<Item = Activation> {
        let elements = document.elements(document.root()).filter(|element| document.is_named(*element, ACTIVATION));
        elements.filter_map(|element| Activation::read(document, element))
    }

    fn read(document: &Document, element: Element) -> Option<Activation> {
        let Registration { id, class, provider, kind } = Registration::of(document, element);
        Some(Activation {
            resource: id?.to_owned(),
            action: document.attribute(element, ACTION)?.to_owned(),
            user_data: document.attribute(element, USER_DATA)?.to_owned(),
            class: class.map(str::to_owned),
            provider: provider.map(str::to_owned),
            kind: kind.map(str::to_owned),
            parameters: pairs_in(document, element).map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_activation_is_read_back_and_is_no_registered_resource() {
        let activation = Activation {
            resource: "web".to_owned(),
            action: "start".to_owned(),
            user_data: "key".to_owned(),
            class: Some("lsb".to_owned()),
            provider: None,
            kind: Some("nginx".to_owned()),
            parameters: [("port", "80"), ("1 odd name", "")].map(|(name, value)| (name.into(), value.into())).into(),
        };
        let mut list = Document::new("list");
        activation.append_to(&mut list);

        assert_eq!(Activation::all_in(&list).collect::<Vec<_>>(), [activation]);
        assert_eq!(crate::executor::recurring_in(&list).count(), 0);
    }
}
