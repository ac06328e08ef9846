//! `brigade ctl menu import` and `export`. The server reads and writes the file, so these work with a kitchen and with the main backend.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use clap::Args;
use reqwest::Method;
use serde_json::{Value, json};

use brigade_api::menu::{MenuDifference, MenuFinding, MenuPreview};
use brigade_menu::FILE_BYTES_MAX;

use super::confirm::Confirm;
use super::orders::escape;
use super::table::table;
use super::{Failure, Out, Session, parse, text};
use crate::kitchen::text::escape_controls;

#[derive(Clone, Debug, Args)]
pub struct Import {
    /// CSV or xlsx file.
    file: PathBuf,
    /// Only show what would change.
    #[arg(long)]
    dry_run: bool,
    /// Keep the dishes that the file lacks.
    #[arg(long)]
    keep: bool,
    /// Currency of prices that name none, such as EUR. [default: the menu's]
    #[arg(long, value_name = "CODE")]
    currency: Option<String>,
    /// Meaning of a column, such as Hinweise=Allergens or Vegan=ignore. Can be repeated.
    #[arg(long = "column", value_name = "HEADING=MEANING", value_parser = parse_column)]
    columns: Vec<(String, String)>,
    #[command(flatten)]
    confirm: Confirm,
}

#[derive(Clone, Debug, Args)]
pub struct Export {
    /// File whose name ends in .csv or .xlsx. [default: CSV on standard output]
    file: Option<PathBuf>,
}

pub async fn import(session: &Session, import: Import, out: Out<'_>) -> Result<(), Failure> {
    let currency = import.currency.as_deref().map(|code| format!("&currency={}", escape(code))).unwrap_or_default();
    // An earlier release refuses the parameter, so it is sent only if needed.
    let assigned = Some(Value::from_iter(import.columns.clone())).filter(|_| !import.columns.is_empty());
    let columns = assigned.map(|json| format!("&columns={}", escape(&json.to_string()))).unwrap_or_default();
    let path = format!("/v1/menu/import-previews?keep={}{currency}{columns}", import.keep);
    let answer = session.client.upload(&path, read_file(&import.file)?).await?;
    let preview: MenuPreview = parse(&answer)?;
    session.print(out, &answer, describe)?;
    if !preview.errors.is_empty() {
        let errors: Vec<String> =
            preview.errors.iter().map(|error| format!("  {}", escape_controls(&error.to_string()))).collect();
        return Err(Failure::Spreadsheet { file: import.file, errors: errors.join("\n") });
    }
    if import.dry_run || !has_changes(&preview) {
        return Ok(());
    }
    out.flush()?;
    let removes = preview.warnings.iter().any(removes_allergen);
    import.confirm.ask(if removes {
        "REMOVE ALLERGENS, and change the menu as shown"
    } else {
        "change the menu as shown"
    })?;
    let body = json!({ "revision": preview.revision, "menu": preview.menu });
    session.client.send(Method::PUT, "/v1/menu/document", body).await?;
    if !session.json {
        writeln!(out, "The menu is saved.")?;
    }
    Ok(())
}

fn parse_column(text: &str) -> Result<(String, String), &'static str> {
    let (heading, meaning) = text.rsplit_once('=').ok_or("write it like Hinweise=Allergens")?;
    Ok((heading.to_owned(), meaning.trim().to_owned()))
}

pub(super) fn removes_allergen(warning: &MenuFinding) -> bool {
    warning.message.key.starts_with("warning.allergen_removed")
}

/// Reads at most one byte more than the limit, so that a huge file is refused at once.
fn read_file(path: &Path) -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes));
    if read.map_err(|why| Failure::File { path: path.to_owned(), why })? > FILE_BYTES_MAX {
        let error = brigade_api::Message::new("import.file_too_large").with("max", FILE_BYTES_MAX >> 20);
        return Err(Failure::Spreadsheet { file: path.to_owned(), errors: format!("  {}", error.to_english()) });
    }
    Ok(bytes)
}

pub async fn export(session: &Session, Export { file }: Export, out: Out<'_>) -> Result<(), Failure> {
    let is_workbook =
        file.as_deref().and_then(Path::extension).is_some_and(|extension| extension.eq_ignore_ascii_case("xlsx"));
    let path = format!("/v1/menu/export?format={}", if is_workbook { "xlsx" } else { "csv" });
    let bytes = session.client.download(&path, || Ok(Vec::new())).await?;
    let Some(file) = file else { return Ok(out.write_all(&bytes)?) };
    std::fs::write(&file, bytes).map_err(|why| Failure::File { path: file.clone(), why })?;
    session.print(out, &json!({ "file": file.to_string_lossy() }), |_: &Value| {
        format!("The menu is in {}.\n", file.display())
    })
}

fn has_changes(preview: &MenuPreview) -> bool {
    preview.added.len() + preview.removed.len() + preview.changes.len() > 0
}

fn describe(preview: &MenuPreview) -> String {
    let added = preview.added.iter().filter_map(|id| Some((id, preview.menu.dishes.get(id)?)));
    let added = added.map(|(id, dish)| {
        let (title, kind, category, allergens) =
            (dish.get("title"), dish.get("kind"), dish.get("category"), dish.get("allergens"));
        [
            text(title),
            text(id),
            text(kind.unwrap_or(&json!("pizza"))),
            text(category),
            text(brigade_menu::describe_prices(dish, &preview.menu)),
            text(allergens),
        ]
    });
    let changes = preview
        .changes
        .iter()
        .map(|MenuDifference { dishes, part, field, before, after }| [dishes, part, field, before, after].map(text));
    let parts = [
        (!preview.added.is_empty())
            .then(|| table(["NEW DISH", "ID", "KIND", "CATEGORY", "PRICES", "ALLERGENS"], added)),
        list_details(preview),
        (!preview.changes.is_empty())
            .then(|| table(["CHANGED DISHES", "SIZE/TOPPING", "FIELD", "BEFORE", "AFTER"], changes)),
        (preview.more_changes > 0).then(|| format!("There are {} more changes.\n", preview.more_changes)),
        (!preview.removed.is_empty())
            .then(|| format!("Taken off the menu, unless you add --keep: {}\n", text(&preview.removed))),
        (preview.errors.is_empty() && !has_changes(preview))
            .then(|| "The file does not differ from the menu.\n".to_owned()),
        Some(list_warnings(&preview.warnings)).filter(|warnings| !warnings.is_empty()),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join("\n")
}

/// Lists the times, sizes and toppings of the new dishes. One that several dishes share is listed once.
fn list_details(preview: &MenuPreview) -> Option<String> {
    let mut dishes = BTreeMap::<_, Vec<&String>>::new();
    for (id, dish) in preview.added.iter().filter_map(|id| Some((id, preview.menu.dishes.get(id)?))) {
        brigade_menu::describe_details(dish, &preview.menu)
            .into_iter()
            .for_each(|detail| dishes.entry(detail).or_default().push(id));
    }
    let row = |((part, values), ids): (&(&str, String), &Vec<&String>)| {
        [text(part), text(values), if ids.len() == preview.added.len() { "all".to_owned() } else { text(ids) }]
    };
    (!dishes.is_empty()).then(|| table(["PART", "VALUES", "NEW DISHES"], dishes.iter().map(row)))
}

pub(super) fn list_warnings(warnings: &[MenuFinding]) -> String {
    warnings.iter().map(|warning| format!("Warning: {}\n", escape_controls(&warning.to_string()))).collect()
}
