//! Tests the body and query decoders with random and mutated input. Decoding must either succeed or return the right kind of problem. tests/light/decoders/
//! lists the requirements for all decoders, and tests/light/http/fuzz.rs sends complete requests.

use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderMap, HeaderValue, Uri};
use proptest::prelude::*;
use proptest::test_runner::TestCaseResult;
use serde::Serialize;
use serde::de::DeserializeOwned;

use brigade_api::kitchen::hold::ZoneBody;
use brigade_api::kitchen::membership::TransferBody;
use brigade_kitchen::Settings;
use brigade_kitchen::recipe::built_in_menu;
use brigade_web::Fault;
use brigade_web::extract::{parse_json as parse, parse_json_or_default as parse_or_default, query as parse_query};

use super::access::tokens::NewTokenBody;
use super::devices;
use super::devices::incidents;
use super::orders::NewOrderBody;
use super::orders::list;
use super::reports::events;
use crate::http::access::Caller;
use crate::http::extract::Plain;
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::views::incident::{DecisionBody, read_decision};
use crate::http::views::recipe::{AllSettings, RecipeBody, build_recipe_body};
use brigade_testkit::mutation::{cases, mutated, says_what_is_wrong, survives};

fn text<T: Serialize>(value: &T) -> Vec<u8> {
    serde_json::to_vec(value).expect("all keys are strings")
}

fn bodies() -> Vec<Vec<u8>> {
    let plain = [
        r#"{"items":["margherita","funghi"],"priority":3,"promise_ms":900000}"#,
        r#"{"actor":"anna","reason":"no appetite"}"#,
        r#"{"zone":"north","actor":"anna","reason":"cleaning"}"#,
        r#"{"to":2}"#,
        r#"{"name":"anna","role":"operator","life_ms":60000}"#,
        r#"{"decision":"on_device","place":{"device":"robot1","lane":0},"actor":"anna","reason":"I see it"}"#,
        "",
    ];
    let recipe = text(&build_recipe_body(&built_in_menu()[0]));
    let settings = text(&AllSettings::from(&Settings::default()));
    plain.iter().map(|body| body.as_bytes().to_vec()).chain([recipe, settings]).collect()
}

#[test]
fn corpus_has_valid_body_for_each_type() {
    let count_accepted = |accepts: fn(&[u8]) -> bool| bodies().iter().filter(|bytes| accepts(bytes)).count();
    assert_eq!(count_accepted(|bytes| parse::<NewOrderBody>(&json(), bytes).is_ok()), 1);
    assert_eq!(count_accepted(|bytes| parse::<DecisionBody>(&json(), bytes).is_ok()), 1);
    assert_eq!(count_accepted(|bytes| parse::<NewTokenBody>(&json(), bytes).is_ok()), 1);
    assert_eq!(count_accepted(|bytes| parse::<RecipeBody>(&json(), bytes).is_ok()), 1);
    assert_eq!(count_accepted(|bytes| parse::<AllSettings>(&json(), bytes).is_ok()), 1);
    assert_eq!(
        count_accepted(|bytes| parse_or_default::<Word>(&json(), bytes).is_ok()),
        2,
        "`Word` accepts its own example and the empty body"
    );
}

fn json() -> HeaderMap {
    HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static("application/json"))])
}

/// Checks that decoding succeeded or returned one of the problems in `kinds`.
fn check_result<T>(result: Result<T, Fault>, kinds: &[Kind]) -> TestCaseResult {
    if let Err(problem) = result.map_err(Problem::from) {
        prop_assert!(kinds.contains(&problem.kind()), "{problem:?}");
        says_what_is_wrong(problem.detail())?;
    }
    Ok(())
}

fn body<T: DeserializeOwned>(bytes: &[u8]) -> TestCaseResult {
    check_result(parse::<T>(&json(), bytes), &[Kind::MalformedJson, Kind::Invalid, Kind::UnknownField])
}

fn query<T: DeserializeOwned>(uri: &Uri) -> TestCaseResult {
    check_result(parse_query::<T>(uri), &[Kind::BadQuery])
}

proptest! {
    #![proptest_config(cases(1_500))]

    #[test]
    fn mutated_body_decodes_or_fails_cleanly(bytes in mutated(bodies())) {
        body::<NewOrderBody>(&bytes)?;
        body::<Word>(&bytes)?;
        body::<ZoneBody>(&bytes)?;
        body::<TransferBody>(&bytes)?;
        body::<NewTokenBody>(&bytes)?;
        body::<RecipeBody>(&bytes)?;
        body::<AllSettings>(&bytes)?;
        body::<DecisionBody>(&bytes)?;
        if let Ok(said) = parse::<DecisionBody>(&json(), &bytes) {
            let _ = read_decision(&said);
        }
        if let Ok(word) = parse_or_default::<Word>(&json(), &bytes) {
            let _ = Requester::new(Caller::Unknown, Word::default()).audit_context(&word);
        }
        let detail = |result: Result<_, Fault>| result.map_err(|fault| fault.to_string());
        survives(&bytes, |bytes| detail(parse(&json(), bytes)), text::<RecipeBody>)?;
        let detail = |result: Result<_, Fault>| result.map_err(|fault| fault.to_string());
        survives(&bytes, |bytes| detail(parse(&json(), bytes)), text::<AllSettings>)?;
    }

    #[test]
    fn random_query_decodes_or_fails_cleanly(
        text in "((limit|cursor|status|order|consistency|open|kind|state|after|wait)=[a-z0-9%+-]{0,24}&?){0,4}|[!-~]{0,60}",
    ) {
        if let Ok(uri) = format!("/v1/x?{text}").parse::<Uri>() {
            query::<Plain>(&uri)?;
            query::<list::ListQuery>(&uri)?;
            query::<incidents::ListQuery>(&uri)?;
            query::<devices::ListQuery>(&uri)?;
            query::<events::EventsQuery>(&uri)?;
        }
    }
}
