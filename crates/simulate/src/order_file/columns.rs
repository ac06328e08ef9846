//! Recognises the columns of an export by their names.

use std::collections::BTreeMap;

use super::dishes::fold_name;

/// Meaning of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    Order,
    Date,
    Time,
    Dish,
    Size,
    Quantity,
    Category,
    Status,
    /// The time at which the whole order was cancelled, if it was.
    Cancelled,
    /// The price of one dish.
    Price,
    /// The price of all dishes in the row.
    Total,
}

/// Each role, with its name in `--columns` and its usual headers after `fold_name`. Earlier headers take precedence.
const ROLES: [(Role, &str, &str); 11] = [
    (
        Role::Order,
        "order",
        "orderid ordernumber orderno ordernr order transactionid receiptnumber receiptid receipt ticketnumber ticket \
         checknumber invoicenumber bestellnummer bestellnr bestellung bonnummer bonnr id",
    ),
    (
        Role::Date,
        "date",
        "orderdate date datetime orderdatetime timestamp placedat orderedat createdat transactiondate bestelldatum datum",
    ),
    (Role::Time, "time", "ordertime time timeofday transactiontime bestellzeit uhrzeit zeit"),
    (
        Role::Dish,
        "dish",
        "dish dishname recipe pizzaname pizza itemname menuitem item productname product lineitemname artikelname artikel \
         gericht produkt itemdescription description name",
    ),
    (Role::Size, "size", "size pizzasize itemsize pricepointname variation variant größe grösse groesse"),
    (Role::Quantity, "quantity", "quantity qty lineitemquantity itemquantity quantitysold qtysold count menge anzahl"),
    (Role::Category, "category", "category pizzacategory itemcategory menugroup kategorie warengruppe type"),
    (Role::Status, "status", "void voided cancelled canceled orderstatus status eventtype"),
    (Role::Cancelled, "cancelled", "cancelledat canceledat"),
    (Role::Price, "price", "unitprice itemprice lineitemprice einzelpreis stückpreis price preis"),
    (Role::Total, "total", "grosssales grossprice totalprice linetotal gesamtpreis"),
];

const DATES_WITH_TIME: [&str; 3] = ["datetime", "orderdatetime", "timestamp"];

/// Headers that the user named, such as `time=Uhrzeit,dish=Artikel`. An empty header means that no column has the role.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Columns(BTreeMap<Role, String>);

/// Index of the column for each role.
pub(super) type Layout = BTreeMap<Role, usize>;

impl Columns {
    /// Returns the roles that the cells of a row would have as a header.
    pub(super) fn recognise(&self, header: &[String]) -> Layout {
        let folded: Vec<String> = header.iter().map(|name| fold_name(name)).collect();
        let find = |name: &str| folded.iter().position(|cell| cell == name && !cell.is_empty());
        let named: Layout = self.0.iter().filter_map(|(role, name)| Some((*role, find(&fold_name(name))?))).collect();
        let find_free = |name| find(name).filter(|column| !named.values().any(|taken| taken == column));
        let open = ROLES.iter().filter(|(role, ..)| !self.0.contains_key(role));
        let usual = open.filter_map(|(role, _, headers)| Some((*role, headers.split(' ').find_map(find_free)?)));
        // Shopify repeats only the order's name on each of its rows.
        let is_shopify = find("lineitemname").is_some() && !self.0.contains_key(&Role::Order);
        let order = find_free("name").filter(|_| is_shopify).map(|column| (Role::Order, column));
        let mut layout: Layout = usual.chain(order).collect();
        // Without a column for the time, a date that includes one is worth more than a bare date.
        if !layout.contains_key(&Role::Time) && !named.contains_key(&Role::Time) && layout.contains_key(&Role::Date) {
            layout.extend(DATES_WITH_TIME.into_iter().find_map(find_free).map(|column| (Role::Date, column)));
        }
        layout.extend(named.clone());
        layout
    }

    /// Returns the reason why `layout` is not enough to read orders.
    pub(super) fn find_gap(&self, layout: &Layout) -> Option<String> {
        let is_missing = |role: &Role| !layout.contains_key(role);
        if let Some((_, name)) = self.0.iter().find(|(role, name)| !name.is_empty() && is_missing(role)) {
            return Some(format!("no column is named {name:?}"));
        }
        let lacks_time = is_missing(&Role::Time) && is_missing(&Role::Date);
        let role = [(is_missing(&Role::Dish), "dish"), (lacks_time, "time")].into_iter().find(|(lacks, _)| *lacks)?.1;
        Some(format!("can't tell which column has the {role}"))
    }
}

impl Role {
    /// Only a report needs the prices, so no file is refused because of them.
    pub(super) fn is_money(self) -> bool {
        matches!(self, Self::Price | Self::Total)
    }

    pub(super) fn as_str(self) -> &'static str {
        ROLES.iter().find(|(role, ..)| *role == self).expect("every role is listed").1
    }
}

impl std::str::FromStr for Columns {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parse = |part: &str| {
            let (name, header) = part.split_once('=')?;
            Some((ROLES.iter().find(|role| role.1 == name.trim())?.0, header.trim().to_owned()))
        };
        let roles = ROLES.map(|(_, name, _)| name).join(", ");
        let invalid = |part| format!("{part:?} does not name a column: use ROLE=HEADER, with one of the roles {roles}");
        text.split(',').map(|part| parse(part).ok_or_else(|| invalid(part))).collect::<Result<_, _>>().map(Self)
    }
}
