//! `brigade ctl menu import` and `export`. The server reads and writes the file, so these work with a kitchen and with the main backend.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use clap::Args;
use reqwest::Method;
use serde_json::{Value, json};

use brigade_api::menu::{MenuDifference, MenuFinding, MenuPreview};
use brigade_api::menu_reading::ImportPreview;
use brigade_kitchen::text::escape_controls;
use brigade_menu::FILE_BYTES_MAX;

use super::spreadsheet_reading::{Answers, describe_allergens, describe_columns, has_unconfirmed, show_list};
use crate::confirm::Confirm;
use crate::orders::escape;
use crate::output::table::table;
use crate::{Failure, Out, Session, parse, text};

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
    #[command(flatten)]
    answers: Answers,
    #[command(flatten)]
    confirm: Confirm,
}

#[derive(Clone, Debug, Args)]
pub struct Export {
    /// File whose name ends in .csv or .xlsx. [default: CSV on standard output]
    file: Option<PathBuf>,
}

pub(crate) async fn import(session: &Session, mut import: Import, out: Out<'_>) -> Result<(), Failure> {
    let ImportPreview { preview, reading, .. } = read_preview(session, &mut import, out).await?;
    if !preview.errors.is_empty() {
        let errors: Vec<String> =
            preview.errors.iter().map(|error| format!("  {}", escape_controls(&error.to_string()))).collect();
        return Err(Failure::Spreadsheet { file: import.file, errors: errors.join("\n") });
    }
    if import.dry_run || !has_changes(&preview) {
        return Ok(());
    }
    out.flush()?;
    // `--yes` is given before the preview is seen, so it names no precaution.
    let removed = Some(&preview.precautions).filter(|named| !named.is_empty() && import.confirm.would_ask());
    let named = removed.into_iter().flatten().map(|(dish, names)| format!("{} from {dish}", names.join(", ")));
    import.confirm.ask(&match removed {
        Some(_) => format!("REMOVE {}, and change the menu as shown", Vec::from_iter(named).join("; ")),
        None => "change the menu as shown".to_owned(),
    })?;
    let mut body = json!({ "revision": preview.revision, "menu": preview.menu });
    removed.into_iter().for_each(|named| body["remove_precautions"] = json!(named));
    let saved = session.client.send(Method::PUT, "/v1/menu/document", body).await?;
    if !session.json {
        writeln!(out, "The menu is saved.")?;
        let mut warnings: Vec<MenuFinding> = serde_json::from_value(saved["warnings"].clone()).unwrap_or_default();
        warnings.retain(|warning| warning.message.key == "warning.precaution_kept");
        write!(out, "{}", list_warnings(&warnings))?;
        if has_unconfirmed(&reading) {
            writeln!(out, "Some dishes say \"allergens: ask staff\". Check them with: brigade ctl menu confirm")?;
        }
    }
    Ok(())
}

/// Shows the preview. On a terminal, it is shown again after each answer about the allergens.
async fn read_preview(session: &Session, import: &mut Import, out: Out<'_>) -> Result<ImportPreview, Failure> {
    let currency = import.currency.as_deref().map(|code| format!("&currency={}", escape(code))).unwrap_or_default();
    let file = read_file(&import.file)?;
    let may_ask = import.confirm.would_ask() && !import.dry_run && !session.json;
    let mut may_ask_law = may_ask;
    loop {
        let path = format!("/v1/menu/import-previews?keep={}{currency}{}", import.keep, import.answers.format_query());
        let answer = session.client.upload(&path, file.clone()).await?;
        let whole: ImportPreview = parse(&answer)?;
        if may_ask_law && whole.reading.needs_law && whole.preview.errors.is_empty() {
            may_ask_law = false;
            if import.answers.ask_law(io::stdin().lock(), io::stderr())? {
                continue;
            }
        }
        session.print(out, &answer, describe)?;
        let is_open =
            whole.preview.errors.is_empty() && has_unconfirmed(&whole.reading) && !import.answers.confirm_allergens;
        if is_open && !may_ask && !session.json {
            let reverse =
                if whole.reading.has_marks { " If the marks mean \"free from\", add --free-from." } else { "" };
            writeln!(
                out,
                "\nTo correct a dish, add --allergens DISH=LIST.{reverse}\nOnce the table is right, add --confirm-allergens."
            )?;
        }
        out.flush()?;
        if !is_open || !may_ask || !import.answers.ask(&whole.reading, io::stdin().lock(), io::stderr())? {
            return Ok(whole);
        }
    }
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

pub(crate) async fn export(session: &Session, Export { file }: Export, out: Out<'_>) -> Result<(), Failure> {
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

fn describe(whole: &ImportPreview) -> String {
    let ImportPreview { preview, reading, .. } = whole;
    let lists: BTreeMap<&String, &String> =
        reading.entries.iter().map(|entry| (&entry.key, &entry.allergens)).collect();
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
            match lists.get(id) {
                _ if dish.contains_key("allergens_unconfirmed") => text("ask staff"),
                Some(list) => show_list(list),
                None => text(allergens),
            },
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
        describe_columns(whole),
        describe_allergens(reading),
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

pub(crate) fn list_warnings(warnings: &[MenuFinding]) -> String {
    warnings.iter().map(|warning| format!("Warning: {}\n", escape_controls(&warning.to_string()))).collect()
}
