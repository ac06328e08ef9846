//! Translates one line of a platform's order, with its modifiers, into an item.

use std::collections::BTreeMap;

use serde_json::{Number, Value, json};

use brigade_types::item::{Item, Part};

use super::allergies::write_answer;
use super::catalogue::Reference;
use super::groups::names_removal;
use super::mapping::clean_text;
use super::{Group, ImportError, Mapping, refuse};

pub(super) struct Line {
    pub product: String,
    /// The name that the guest has seen, if `product` is a code.
    pub name: Option<String>,
    pub count: usize,
    pub size: Option<String>,
    pub modifiers: Vec<Modifier>,
    pub note: Option<String>,
}

pub(super) struct Modifier {
    /// Names of the groups in which the guest has chosen it, outermost first.
    pub groups: Vec<String>,
    pub key: String,
    /// The name that the guest has seen, if `key` is a code.
    pub name: Option<String>,
    /// Quantity per unit of the product.
    pub quantity: f64,
}

/// The portions of each option, by part.
type Portions = BTreeMap<String, BTreeMap<Part, f64>>;

impl Mapping {
    pub(super) fn translate_line(&self, line: &Line) -> Result<Item, ImportError> {
        let mut sizes = Vec::from_iter(line.size.clone().filter(|key| !self.ignore.contains(key)));
        let (mut notes, mut portions) =
            (Vec::from_iter(line.note.as_deref().map(|note| self.mark_answers(note))), Portions::new());
        let mut answers = Vec::new();
        let dish = match self.recipes.get(&line.product) {
            Some(id) => id.to_string(),
            None => self.menu.find_dish(Reference { key: &line.product, name: line.name.as_deref() })?,
        };
        for modifier in &line.modifiers {
            match self.resolve_modifier(modifier)? {
                (Group::Ignore, _) => {}
                (Group::Allergy, _) if modifier.quantity == 0.0 => {}
                (Group::Allergy, key) => answers.push(key),
                (Group::Note, key) => notes.push(key),
                (_, key) if self.sizes.contains_key(&key) => sizes.extend((modifier.quantity > 0.0).then_some(key)),
                // A removal that was not chosen must not remove anything.
                (group, _) if group.removes() && modifier.quantity == 0.0 => {}
                (group, key) if !group.removes() && self.contradicts(modifier, &key) => {
                    return Err(refuse(format!(
                        "the name of \"{key:.100}\" suggests a removal: list it under `options` in the configuration"
                    )));
                }
                (group, key) => self.add_portions(&mut portions, &dish, (group, &key), modifier)?,
            }
        }
        if sizes.len() > 1 {
            return Err(refuse("an item has two sizes: send only one"));
        }
        // Every word after an answer counts as a part of it.
        notes.extend(answers);
        notes.retain(|note| !note.trim().is_empty());
        let find_size =
            |key: &String| self.sizes.get(key).map_or_else(|| self.menu.find_size(&dish, key), |id| Ok(id.to_string()));
        let item = json!({
            "recipe": dish,
            "size": sizes.first().map(find_size).transpose()?,
            "options": portions.into_iter().flat_map(list_choices).collect::<Value>(),
            "note": clean_text(Some(&notes.join("; "))),
        });
        Ok(brigade_api::json::convert(item, &format!("{:.100}", line.product))?)
    }

    pub(super) fn lists_modifier(&self, key: &str) -> bool {
        self.options.contains_key(key) || self.sizes.contains_key(key) || self.ignore.contains(key)
    }

    /// Returns the meaning of a group, if it is listed or its name leaves no doubt.
    pub(super) fn find_group(&self, name: &str) -> Option<Group> {
        self.groups.get(name.trim()).copied().or_else(|| Group::infer(name))
    }

    /// Returns the meaning of nested groups. The error is the first one that is unknown, or contradicts those around it.
    pub(super) fn combine_groups<'a>(&self, mut names: impl Iterator<Item = &'a str>) -> Result<Group, &'a str> {
        names.try_fold(Group::Add, |outer, name| self.find_group(name).and_then(|own| own.within(outer)).ok_or(name))
    }

    fn contradicts(&self, modifier: &Modifier, key: &str) -> bool {
        !self.options.contains_key(key)
            && modifier.name.as_deref().is_some_and(names_removal)
            && !names_removal(&key.replace(['-', '_'], " "))
    }

    /// Returns the meaning of a modifier's groups, and the key that names its option. For a note, the key is its text.
    fn resolve_modifier(
        &self,
        Modifier { groups, key, name: shown, .. }: &Modifier,
    ) -> Result<(Group, String), ImportError> {
        let as_listed =
            |key: &str| Ok((if self.ignore.contains(key) { Group::Ignore } else { Group::Add }, key.to_owned()));
        // A name such as "Remove: Onions" contains its group.
        let inline = key.split_once(": ").filter(|_| !self.lists_modifier(key));
        let Some((name, value)) = groups.last().map(|name| (name.as_str(), key.as_str())).or(inline) else {
            return as_listed(key);
        };
        let (name, both) = (name.trim(), format!("{}/{value}", name.trim()));
        let outer = groups.iter().take(groups.len().saturating_sub(1)).map(String::as_str);
        // A listed pair says what its own group means, but not what the groups around that one mean.
        let own = (!self.lists_modifier(&both) || self.find_group(name).is_some()).then_some(name);
        let means_removal = self.options.get(value).is_some_and(|choice| !choice.is_added());
        let answer = shown.as_deref().unwrap_or(value);
        let as_answer = || {
            Ok((
                Group::Allergy,
                write_answer(
                    groups.iter().rfind(|own| self.asks_for_allergies(own)).map_or(name, |own| own.trim()),
                    answer,
                ),
            ))
        };
        match self.combine_groups(outer.chain(own)) {
            Ok(group)
                if self.options.contains_key(&both)
                    && !matches!(group, Group::Note | Group::Allergy | Group::Ignore) =>
            {
                Ok((group, both))
            }
            Ok(_) if self.lists_modifier(&both) => as_listed(&both),
            Ok(Group::Note) => Ok((Group::Note, format!("{name}: {value}"))),
            Ok(Group::Allergy) => as_answer(),
            _ if self.ignore.contains(value) => as_listed(value),
            Ok(group) => Ok((group, value.to_owned())),
            Err(_) if means_removal || self.sizes.contains_key(value) => as_listed(value),
            Err(unknown) if self.asks_for_allergies(unknown) => as_answer(),
            Err(unknown) => Err(refuse_group(unknown)),
        }
    }

    /// A platform may list a modifier twice to indicate a double portion.
    fn add_portions(
        &self,
        all: &mut Portions,
        dish: &str,
        (group, key): (Group, &str),
        modifier: &Modifier,
    ) -> Result<(), ImportError> {
        let choice = self.options.get(key);
        let each = choice.and_then(|choice| Number::from(choice.quantity).as_f64()).unwrap_or(1.0);
        let portions = if group.removes() { 0.0 } else { modifier.quantity * each };
        let part = group.find_half().or(choice.map(|choice| choice.part)).unwrap_or_default();
        let find = || self.menu.find_option(dish, Reference { key, name: modifier.name.as_deref() });
        let parts = all.entry(choice.map_or_else(find, |choice| Ok(choice.id.to_string()))?).or_default();
        if parts.get(&part).is_some_and(|sum| (*sum == 0.0) != (portions == 0.0)) {
            return Err(refuse(format!(
                "\"{key:.100}\" is both added and removed: ask the guest, and place the order by hand"
            )));
        }
        *parts.entry(part).or_default() += portions;
        Ok(())
    }
}

pub(super) fn refuse_group(name: &str) -> ImportError {
    ImportError::UnknownGroup(name.trim().to_owned())
}

/// An option can't be on the whole pizza and on a half, so such a choice is spread over both halves. A removal from a half stands.
fn list_choices((id, mut parts): (String, BTreeMap<Part, f64>)) -> impl Iterator<Item = Value> {
    if parts.len() > 1
        && let Some(whole) = parts.remove(&Part::Whole)
    {
        for half in [Part::Left, Part::Right] {
            parts.entry(half).and_modify(|own| *own += if *own > 0.0 { whole } else { 0.0 }).or_insert(whole);
        }
    }
    parts.into_iter().map(move |(part, quantity)| json!({ "id": id, "part": part, "quantity": quantity }))
}
