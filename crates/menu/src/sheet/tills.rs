//! Reads the catalogues that Square and Loyverse export. A column that an owner has added is read as in any other file.

use std::collections::BTreeMap;

use brigade_api::Message;

use super::columns::{Column, Kind};
use super::grid::{Cell, Row, Sheet, Shown};
use super::labels::is_plain_label;
use super::table::Table;
use crate::values::{NONE, is_accent, is_one_of, list_named_allergens};

/// The headings of an export, in lower case. One that ends in `*` is followed by a name or a number.
pub(super) struct Till {
    /// The export has all of these.
    signature: &'static [&'static str],
    roles: &'static [(Role, &'static str)],
}

/// The content of a till's own column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// An ID, a number, or Y or N.
    Code,
    Label,
    /// Free text, which is never understood.
    Prose,
    Categories,
    /// Says whether a dish has a set of toppings. The export lacks the toppings themselves.
    Modifiers,
    Variant,
    Price,
    LocalPrice,
    LocalOffer,
}

static TILLS: [Till; 2] = [
    Till {
        signature: &["token", "item name", "variation name"],
        roles: &[
            (
                Role::Code,
                "reference handle|token|sku|gtin|permalink|square online item visibility|visibility|weight*|shipping enabled|\
                 self-serve ordering enabled|delivery enabled|pickup enabled|online sale price|sellable|stockable|contains alcohol|\
                 auto add item to check|skip detail screen in pos|default unit cost|default vendor code|current quantity*|\
                 new quantity*|stock alert *|tax - *",
            ),
            (Role::Label, "item type|unit and precision|option name *|option value *|default vendor name"),
            (
                Role::Prose,
                "description|customer-facing name|seo title|seo description|social media link title|social media link description",
            ),
            (Role::Categories, "categories|category|reporting category|additional categories"),
            (Role::Modifiers, "modifier set - *"),
            (Role::Price, "price"),
            (Role::LocalPrice, "price *"),
            (Role::LocalOffer, "enabled *"),
        ],
    },
    Till {
        signature: &["handle", "sku", "name", "sold by weight"],
        roles: &[
            (
                Role::Code,
                "handle|sku|sold by weight|cost|purchase cost|barcode|sku of included item|quantity of included item|track stock|\
                 use production|in stock*|low stock*|optimal stock*|tax - *",
            ),
            (Role::Label, "option 1 name|option 2 name|option 3 name|supplier"),
            (Role::Prose, "description"),
            (Role::Modifiers, "modifier - *"),
            (Role::Variant, "option 1 value|option 2 value|option 3 value"),
            (Role::Price, "price|default price"),
            (Role::LocalPrice, "price [*"),
            (Role::LocalOffer, "available for sale [*"),
        ],
    },
];

/// The facts about a table that a till has exported.
#[derive(Clone, Default)]
pub(super) struct Catalogue {
    /// The columns of each location.
    pub locations: BTreeMap<String, Vec<(usize, Role)>>,
    /// True if the locations differ, and none has been chosen.
    is_undecided: bool,
    local_price: Option<usize>,
}

impl Till {
    /// Returns the role of a heading, and the name in it.
    fn find_role<'a>(&self, heading: &'a str) -> Option<(Role, &'a str)> {
        let lower = heading.to_ascii_lowercase();
        let find_rest = |pattern: &str| match pattern.strip_suffix('*') {
            Some(start) => lower.starts_with(start).then(|| heading[start.len()..].trim_end_matches(']')),
            None => (lower == pattern).then_some(""),
        };
        self.roles.iter().find_map(|(role, patterns)| Some((*role, patterns.split('|').find_map(find_rest)?)))
    }
}

impl Role {
    /// Returns true if a cell has only what the till writes there.
    pub(crate) fn explains(self, text: &str) -> bool {
        let is_label = |text: &str| is_plain_label(text) && list_named_allergens(text).is_empty();
        match self {
            Self::Code | Self::Modifiers | Self::Price | Self::LocalPrice | Self::LocalOffer => {
                let is_number = text.chars().all(|c| c.is_numeric() || " .,-".contains(c));
                is_number || text.chars().all(|c| c.is_alphanumeric() || is_accent(c) || "#-_.,/$€£".contains(c))
            }
            Self::Label => is_label(text) || is_one_of(text, "prepared food and beverage"),
            Self::Variant => is_label(text),
            Self::Categories => split_categories(text).all(is_label),
            Self::Prose => false,
        }
    }
}

impl Table {
    /// Gives the columns their meanings if a till has exported the table. An assigned column keeps its own.
    pub(crate) fn recognise_till(&mut self, sheet: &Sheet, location: Option<&str>) {
        let has = |wanted: &&str| self.headings.values().any(|heading| heading.text.eq_ignore_ascii_case(wanted));
        let Some(till) = TILLS.iter().find(|till| till.signature.iter().all(has)) else { return };
        let mut catalogue = Catalogue::default();
        for (at, heading) in self.headings.iter_mut() {
            let Some((role, name)) = till.find_role(&heading.text).filter(|_| !heading.is_assigned) else { continue };
            if matches!(role, Role::LocalPrice | Role::LocalOffer) {
                catalogue.locations.entry(name.to_owned()).or_default().push((*at, role));
            }
            heading.role = Some(role);
            heading.column = None;
        }
        for (role, column) in
            [(Role::Categories, Column::Category), (Role::Variant, Column::Size), (Role::Price, Column::Price)]
        {
            self.list_with_role(role).into_iter().for_each(|at| self.fill_column(at, &column));
        }
        let chosen = catalogue.choose_location(sheet.rows.range(self.row + 1..).map(|(_, cells)| cells), location);
        catalogue.is_undecided = chosen.is_none() && !catalogue.locations.is_empty() && location.is_none();
        let has_own_price = self.find_column(&Column::Price).is_some_and(|at| self.headings[&at].is_assigned);
        for (at, role) in chosen.unwrap_or_default() {
            self.fill_column(at, if role == Role::LocalPrice { &Column::Price } else { &Column::Available });
            catalogue.local_price =
                catalogue.local_price.or((role == Role::LocalPrice && !has_own_price).then_some(at));
        }
        self.till = Some(catalogue);
    }

    fn list_with_role(&self, role: Role) -> Vec<usize> {
        self.headings.iter().filter(|(_, heading)| heading.role == Some(role)).map(|(at, _)| *at).collect()
    }

    /// Gives a column a meaning, unless another has it.
    fn fill_column(&mut self, at: usize, column: &Column) {
        if self.find_column(column).is_none() {
            self.headings.entry(at).and_modify(|heading| heading.column = Some(column.clone()));
        }
    }

    /// Returns the warnings about an export, or the reason why it can't be read.
    pub(crate) fn check_till(&self) -> Result<Vec<Message>, Message> {
        let Some(catalogue) = &self.till else { return Ok(Vec::new()) };
        let name =
            |key| Message::new(key).with("names", Vec::from_iter(catalogue.locations.keys().cloned()).join(", "));
        if catalogue.is_undecided && self.find_column(&Column::Price).is_none() {
            return Err(name("import.which_location"));
        }
        let modifiers = self.list_with_role(Role::Modifiers).first().map(|_| Message::new("warning.modifiers"));
        Ok(catalogue.is_undecided.then(|| name("warning.locations")).into_iter().chain(modifiers).collect())
    }

    /// Rewrites a till's row so that it has one price, one category and one size.
    pub(crate) fn tidy_row(&self, cells: &mut BTreeMap<usize, Shown>) {
        let Some(catalogue) = &self.till else { return };
        if let Some(at) = self.find_column(&Column::Price) {
            let local = catalogue.local_price.and_then(|local| cells.get(&local)).cloned();
            if cells.get(&at).is_none_or(|shown| Role::Price.explains(&shown.text)) {
                cells.extend(local.map(|shown| (at, shown)));
            }
            if let Some(shown) = cells.get_mut(&at).filter(|shown| is_one_of(&shown.text, "variable")) {
                NONE.clone_into(&mut shown.text);
            }
        }
        let category = self.list_with_role(Role::Categories).first().and_then(|at| cells.get_mut(at));
        if let Some(shown) = category {
            let all: Vec<&str> = split_categories(&shown.text).collect();
            // An unusual one is kept, so that it is checked like any category.
            let unusual = all.iter().find(|name| !Role::Categories.explains(name));
            let chosen = unusual.or(all.iter().find(|name| Kind::guess(name).is_some())).or(all.first());
            shown.text = chosen.map_or_else(|| shown.text.clone(), |name| (*name).to_owned());
        }
        let variants = self.list_with_role(Role::Variant);
        let size = Vec::from_iter(variants.iter().filter_map(|at| Some(cells.get(at)?.text.as_str()))).join(" ");
        if let Some(at) = variants.first().filter(|_| !size.is_empty()) {
            cells.entry(*at).or_default().text = size;
        }
    }
}

impl Catalogue {
    /// Returns the columns of the wanted location. Without one, returns those of the first if all locations agree.
    fn choose_location<'a>(
        &self,
        mut rows: impl Iterator<Item = &'a Row>,
        wanted: Option<&str>,
    ) -> Option<Vec<(usize, Role)>> {
        if let Some(wanted) = wanted {
            return self
                .locations
                .iter()
                .find(|(name, _)| name.to_lowercase() == wanted)
                .map(|(_, columns)| columns.clone());
        }
        let first = self.locations.values().next()?;
        let agrees = |cells: &'a Row| {
            let read = |(at, role): &(usize, Role)| (*role, cells.get(at).map(Cell::show));
            self.locations.values().all(|columns| columns.iter().map(read).eq(first.iter().map(read)))
        };
        (self.locations.len() == 1 || rows.all(agrees)).then(|| first.clone())
    }
}

/// Splits Square's `Food > Pizzas (ID), Offers`. The innermost name of each path comes first.
fn split_categories(text: &str) -> impl Iterator<Item = &str> {
    let is_id = |id: &str| id.len() >= 20 && id.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit());
    let names = text.split(',').flat_map(|path| path.rsplit('>')).map(str::trim).filter(|name| !name.is_empty());
    names.map(move |name| {
        name.strip_suffix(')')
            .and_then(|name| name.rsplit_once(" ("))
            .filter(|(_, id)| is_id(id))
            .map_or(name, |(name, _)| name)
    })
}
