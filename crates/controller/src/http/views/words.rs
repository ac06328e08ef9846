//! String enums of the API. The test checks that their values match the kitchen's enums.

pub use brigade_api::kitchen::words::*;

#[cfg(test)]
mod tests {
    use serde::de::DeserializeOwned;
    use serde_json::{Value, json};

    use super::*;
    use crate::http::views::word;
    use brigade_kitchen::devices::device::Standing;
    use brigade_kitchen::people::access::Role;
    use brigade_kitchen::recipe::NMinusOne;
    use brigade_kitchen::schedule::limit::Bottleneck;
    use brigade_kitchen::status::KitchenState;
    use brigade_kitchen::{
        Action, Condition, DeviceKind, DiscardReason, Event, Life, Mode, OrderStatus, PizzaState, Source, Verdict,
    };

    /// Lists the variants of a kitchen enum. It deserializes an invalid value, then extracts the variant names from the error message.
    fn values_of_enum<T: DeserializeOwned>(nonsense: Value) -> Vec<String> {
        let refused = serde_json::from_value::<T>(nonsense).err().expect("the value is invalid").to_string();
        refused.split('`').skip(3).step_by(2).map(ToOwned::to_owned).collect()
    }

    /// Checks that the kitchen's enum accepts exactly these values.
    fn assert_enum_has_values<T: DeserializeOwned>(words: &[&str]) {
        for word in words {
            serde_json::from_value::<T>(json!(word)).unwrap_or_else(|e| panic!("{word}: {e}"));
        }
        assert_eq!(values_of_enum::<T>("no such word".into()).len(), words.len(), "{words:?}");
    }

    #[test]
    fn api_values_match_kitchen_enums() {
        assert_enum_has_values::<OrderStatus>(OrderStatusWord::ALL);
        assert_enum_has_values::<Source>(SourceWord::ALL);
        assert_enum_has_values::<DiscardReason>(SpoiledWord::ALL);
        assert_enum_has_values::<Verdict>(VerdictWord::ALL);
        assert_enum_has_values::<Role>(TokenRoleWord::ALL);
        assert_enum_has_values::<DeviceKind>(DeviceKindWord::ALL);
        assert_enum_has_values::<Standing>(StandingWord::ALL);
        assert_enum_has_values::<Life>(LifeWord::ALL);
        assert_enum_has_values::<Mode>(ModeWord::ALL);
        assert_enum_has_values::<Condition>(ConditionWord::ALL);
        assert_enum_has_values::<Action>(ActionWord::ALL.strip_suffix(&["home"]).expect("`home` is no `Action`"));
        assert_enum_has_values::<KitchenState>(KitchenStateWord::ALL);
        assert_enum_has_values::<NMinusOne>(NMinusOneWord::ALL);
        for word in StatusFilterWord::ALL {
            assert!(word.parse::<crate::http::views::order::StatusFilter>().is_ok(), "{word}");
        }
        // DISCARDED exists only in the API. The kitchen's state does not contain discarded pizzas.
        assert_enum_has_values::<PizzaState>(&PizzaStateWord::ALL[..PizzaStateWord::ALL.len() - 1]);
        assert_eq!(PizzaState::ALL.map(|s| word(&s)), PizzaStateWord::ALL[..13]);
        assert_eq!(values_of_enum::<Event>(json!({ "event": "no such word" })), EventWord::ALL);
        let bounds = [Bottleneck::Prep, Bottleneck::Bake, Bottleneck::Finish, Bottleneck::LongestJob];
        assert_eq!(bounds.map(Bottleneck::as_str), BottleneckWord::ALL);
    }
}
