//! Checks the types for clients against the golden OpenAPI documents, with sample responses that are built from their schemas.

use std::collections::BTreeSet;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use utoipa::PartialSchema;

use brigade_api::kitchen::*;
use brigade_api::{Items, backend, orders, webhook};

const KITCHEN: &str = "openapi.json";
const BACKEND: &str = "backend_openapi.json";

/// The fields and keywords of a sample response.
#[derive(Clone, Copy, PartialEq)]
enum Content {
    /// Only the required fields.
    Required,
    /// All fields.
    Complete,
    /// All fields, as a newer release might send them: each object has one more field, and all keywords are unknown.
    Extended,
}

/// Builds sample responses from one OpenAPI document.
struct Sampler {
    document: Value,
    content: Content,
}

impl Sampler {
    fn new(file: &str, content: Content) -> Self {
        let bytes = std::fs::read(format!("{}/../../tests/golden/{file}", env!("CARGO_MANIFEST_DIR"))).unwrap();
        let document = match file.ends_with(".gz") {
            true => serde_json::from_reader(flate2::read::GzDecoder::new(bytes.as_slice())),
            false => serde_json::from_slice(&bytes),
        };
        Self { document: document.unwrap(), content }
    }

    fn build_named(&self, name: &str) -> Value {
        self.build(self.document["components"]["schemas"].get(name).expect(name))
    }

    fn build(&self, schema: &Value) -> Value {
        if let Some(path) = schema["$ref"].as_str() {
            return self.build_named(path.rsplit('/').next().unwrap());
        }
        if let Some(forms) = schema["oneOf"].as_array() {
            return self.build(forms.iter().rfind(|form| form["type"] != "null").unwrap());
        }
        if let Some(parts) = schema["allOf"].as_array() {
            return parts.iter().flat_map(|part| self.build(part).as_object().unwrap().clone()).collect();
        }
        match schema["type"].as_str().or(schema["type"][0].as_str()) {
            Some("object") => self.build_object(schema).into(),
            Some("array") => json!([self.build(&schema["items"])]),
            Some("string") if schema["enum"].is_null() => json!("a"),
            Some("string") if self.content == Content::Extended => json!("new_keyword"),
            Some("string") => schema["enum"].as_array().unwrap().last().unwrap().clone(),
            Some("integer") => json!(2),
            Some("number") => json!(0.5),
            Some("boolean") => json!(true),
            _ => panic!("unsupported schema: {schema}"),
        }
    }

    fn build_object(&self, schema: &Value) -> Map<String, Value> {
        let Some(properties) = schema["properties"].as_object() else {
            let values = Some(&schema["additionalProperties"])
                .filter(|values| values.as_object().is_some_and(|v| !v.is_empty()));
            return values.map(|values| ("a".to_owned(), self.build(values))).into_iter().collect();
        };
        let is_required = |name: &str| schema["required"].as_array().is_some_and(|all| all.contains(&json!(name)));
        let fields = properties.iter().filter(|(name, _)| self.content != Content::Required || is_required(name));
        // Only a kitchen's report has a `discount`. In a response, it is a negative `surcharge`.
        let fields = fields.filter(|(name, _)| *name != "discount" || !properties.contains_key("sold_out"));
        let new_field = (self.content == Content::Extended).then(|| ("new_field".to_owned(), json!(1)));
        fields.map(|(name, schema)| (name.clone(), self.build(schema))).chain(new_field).collect()
    }
}

/// The name of a schema, and a function that reads JSON into the schema's type and writes it again.
type Response = (&'static str, fn(&Value) -> serde_json::Result<Value>);

fn convert<T: Serialize + DeserializeOwned>(json: &Value) -> serde_json::Result<Value> {
    serde_json::to_value(T::deserialize(json)?)
}

/// Responses for which a client can use the same type with a kitchen and with the main backend.
const SHARED: &[Response] = &[
    ("AddedView", convert::<token::AddedView>),
    ("AuditPage", convert::<audit::AuditPage>),
    ("Items_TokenView", convert::<Items<token::TokenView>>),
    ("MenuView", convert::<menu::MenuView>),
    ("OrderPage", convert::<order::OrderPage>),
    ("QuoteView", convert::<quote::QuoteView>),
    ("WebhookDeliveries", convert::<webhook::WebhookDeliveries>),
    ("Webhooks", convert::<webhook::Webhooks>),
];

const KITCHEN_ONLY: &[Response] = &[
    ("AccessView", convert::<token::AccessView>),
    ("ClusterView", convert::<cluster::ClusterView>),
    ("DeviceView", convert::<device::DeviceView>),
    ("EscalationView", convert::<incident::EscalationView>),
    ("EventPage", convert::<event::EventPage>),
    ("FoodPage", convert::<food_safety::FoodPage>),
    ("Headline", convert::<headline::Headline>),
    ("HistoryView", convert::<history::HistoryView>),
    ("IncidentView", convert::<incident::IncidentView>),
    ("Items_IngredientView", convert::<Items<menu::IngredientView>>),
    ("Items_WhyView", convert::<Items<quote::WhyView>>),
    ("KitchenView", convert::<status::KitchenView>),
    ("LogPage", convert::<log::LogPage>),
    ("Production", convert::<production::Production>),
    ("ReadyView", convert::<cluster::ReadyView>),
    ("StatisticsView", convert::<status::StatisticsView>),
    ("TransferView", convert::<cluster::TransferView>),
    ("Checklist", convert::<checklist::Checklist>),
    ("DayReplay", convert::<replay::DayReplay>),
    ("KitchenReport", convert::<report::KitchenReport>),
    ("OrderTimeline", convert::<timeline::OrderTimeline>),
];

const BACKEND_ONLY: &[Response] = &[
    ("AddedView", convert::<backend::token::AddedView>),
    ("AuditPage", convert::<backend::audit::AuditPage>),
    ("HistoryView", convert::<backend::order::HistoryView>),
    ("Items_EscalationView", convert::<Items<backend::operation::EscalationView>>),
    ("Items_KitchenView", convert::<Items<backend::kitchen::KitchenView>>),
    ("KitchenTokenView", convert::<backend::kitchen::KitchenTokenView>),
    ("LogPage", convert::<backend::operation::LogPage>),
    ("MenuView", convert::<backend::menu::MenuView>),
    ("OrderPage", convert::<backend::order::OrderPage>),
    ("QuoteView", convert::<backend::order::QuoteView>),
    ("StatisticsView", convert::<backend::operation::StatisticsView>),
];

/// Reads a sample of each response. Returns each sample, and the JSON that its type has kept.
fn read_samples(file: &str, responses: &[Response], content: Content) -> Vec<(Value, Value)> {
    let sampler = Sampler::new(file, content);
    let read = |(name, convert): &Response| {
        let sample = sampler.build_named(name);
        let kept = convert(&sample).unwrap_or_else(|error| panic!("{name} of {file}: {error}\n{sample}"));
        (sample, kept)
    };
    responses.iter().map(read).collect()
}

fn read_all_samples(content: Content) -> Vec<(Value, Value)> {
    let kitchen = read_samples(KITCHEN, &[SHARED, KITCHEN_ONLY].concat(), content);
    [kitchen, read_samples(BACKEND, BACKEND_ONLY, content)].concat()
}

#[test]
fn complete_response_keeps_every_field() {
    for (sample, kept) in read_all_samples(Content::Complete) {
        assert_eq!(kept, sample);
    }
}

#[test]
fn complete_order_types_have_every_field_of_a_request() {
    let list_fields = |schema: &Value| schema["properties"].as_object().unwrap().keys().cloned().collect::<Vec<_>>();
    for (name, own) in [("NewOrderBody", orders::NewOrderBody::schema()), ("EditBody", orders::EditBody::schema())] {
        let documented = [KITCHEN, BACKEND]
            .map(|file| list_fields(&Sampler::new(file, Content::Complete).document["components"]["schemas"][name]));
        let own = list_fields(&serde_json::to_value(own).unwrap());
        assert_eq!(
            BTreeSet::from_iter(own),
            BTreeSet::from_iter(documented.concat()),
            "{name} in crates/api/src/orders"
        );
    }
}

/// A forgotten field would outlast the retention, and appear in debug bundles.
#[test]
fn every_field_of_a_request_is_personal_or_listed_as_impersonal() {
    const IMPERSONAL: &[&str] = &[
        "accept_allergen_conflicts",
        "destination",
        "display_number",
        "expected_total",
        "items",
        "kitchen",
        "priority",
        "promise_ms",
        "ready_at",
        "reference",
        "table",
    ];
    let schema = serde_json::to_value(orders::NewOrderBody::schema()).unwrap();
    for name in schema["properties"].as_object().unwrap().keys() {
        let is_personal = brigade_types::personal::is_personal(name, &json!({ "lat": 0 }));
        assert_ne!(
            is_personal,
            IMPERSONAL.contains(&name.as_str()),
            "add {name} to types/src/personal.rs or to IMPERSONAL"
        );
    }
}

#[test]
fn complete_order_sends_its_allergy_and_no_empty_field() {
    let mut order = orders::NewOrderBody::default();
    order.avoid_allergens.push("nuts".to_owned());
    assert_eq!(json!(order), json!({ "items": [], "priority": 0, "avoid_allergens": ["nuts"] }));
    assert_eq!(json!(orders::EditBody::default()), json!({}));
}

#[test]
fn response_without_optional_fields_is_accepted() {
    read_all_samples(Content::Required);
}

#[test]
fn response_with_unknown_fields_and_keywords_is_accepted() {
    read_all_samples(Content::Extended);
}

#[test]
fn kitchen_types_accept_backend_responses_of_shared_routes() {
    for content in [Content::Required, Content::Complete, Content::Extended] {
        read_samples(BACKEND, SHARED, content);
    }
}

/// During an upgrade, the new `ctl` talks to servers of the last release. The files are those of `LAST_RELEASE` in the Makefile.
#[test]
fn responses_of_last_release_are_accepted() {
    for content in [Content::Required, Content::Complete] {
        read_samples("last_release/openapi.json.gz", &[SHARED, KITCHEN_ONLY].concat(), content);
        read_samples("last_release/backend_openapi.json.gz", BACKEND_ONLY, content);
    }
}
