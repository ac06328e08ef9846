// A kitchen's delivery area as a drawing, and the form that changes its name, location, area and groups.

/** @import { KitchenView } from "backend-api" */

import { h } from "../dom.js";
import { locale, t } from "../text.js";
import { page, readForm, send } from "./api.js";

const DEGREE_KM = 111.2;

/** @typedef {{ type?: string, radius_m?: number, coordinates?: unknown, geometry?: Area, features?: Area[], geometries?: Area[] }} Area */

/** The outcome of the last attempt to save. */
let outcome = { id: "", fault: "" };

/**
 * Returns the rings of all polygons in a GeoJSON value, grouped by polygon.
 * @param {Area} area
 * @returns {number[][][][]}
 */
function listPolygons(area) {
  if (area.type === "Polygon") return [/** @type {number[][][]} */ (area.coordinates)];
  if (area.type === "MultiPolygon") return /** @type {number[][][][]} */ (area.coordinates);
  return (area.features ?? area.geometries ?? (area.geometry ? [area.geometry] : [])).flatMap(listPolygons);
}

/**
 * Draws the area to scale, with the kitchen at the centre and north at the top.
 * @param {Area} area
 * @param {{ lat: number, lon: number }} place
 */
function drawShape(area, { lat, lon }) {
  const toKm = (/** @type {number[]} */ [x = 0, y = 0]) => [
    (x - lon) * DEGREE_KM * Math.cos((lat * Math.PI) / 180),
    (lat - y) * DEGREE_KM,
  ];
  const polygons = listPolygons(area).map(rings => rings.map(ring => ring.map(toKm)));
  const reachKm = Math.max((area.radius_m ?? 0) / 1_000, ...polygons.flat(2).map(point => Math.hypot(...point)));
  const label = t("office.reach", { km: reachKm.toLocaleString(locale, { maximumFractionDigits: 1 }) }),
    edge = 1.05 * reachKm;
  return h(
    "figure",
    { key: "shape" },
    h(
      "svg",
      { viewBox: [-edge, -edge, 2 * edge, 2 * edge].join(" "), role: "img", "aria-label": label },
      area.radius_m
        ? h("circle.area", { r: reachKm })
        : polygons.map(rings => h("path.area", { d: rings.map(ring => `M${ring.join("L")}Z`).join("") })),
      h("circle.spot", { r: reachKm / 25 }),
    ),
    h("figcaption.soft", {}, label),
  );
}

/** @param {KitchenView} kitchen */
export function drawArea(kitchen) {
  const { id, name, place, groups } = kitchen,
    area = /** @type {Area | undefined} */ (kitchen.area);
  const field = (/** @type {string} */ key, /** @type {object} */ input) =>
    h("label.field", {}, t(`office.${key}`), h("input", { name: key, autocomplete: "off", ...input }));
  const degrees = (/** @type {number} */ max) => ({ type: "number", step: "any", min: -max, max });
  // The key changes with the stored values, so that the form shows them again after a change.
  const form = h(
    "form",
    {
      key: JSON.stringify([name, place, area, groups]),
      onsubmit: (/** @type {SubmitEvent} */ event) => save(event, kitchen),
    },
    h(
      "div.pairs",
      {},
      field("name", { value: name, required: true, maxlength: 100 }),
      field("groups", { value: groups.join(", ") }),
      field("lat", { ...degrees(90), value: place?.lat }),
      field("lon", { ...degrees(180), value: place?.lon }),
      field("radius", {
        type: "number",
        step: "any",
        min: 0.001,
        max: 100,
        value: area?.radius_m && area.radius_m / 1_000,
      }),
      field("polygon", { type: "file", accept: ".geojson,.json" }),
    ),
    h(
      "div.row",
      {},
      h("button.main", { type: "submit" }, t("office.save")),
      area && h("button", { type: "button", onclick: () => change(id, { area: null }) }, t("office.remove_area")),
    ),
  );
  return h(
    "section",
    {},
    h("h2", {}, t("office.area")),
    h(
      "div.panel",
      {},
      area && place ? drawShape(area, place) : h("p", {}, t(place ? "office.no_area" : "office.no_place")),
      form,
      outcome.id === id &&
        h(
          "p",
          { key: "outcome", class: outcome.fault ? "bad" : "good", role: "status" },
          outcome.fault || t("office.saved"),
        ),
    ),
  );
}

/**
 * Sends only the values that were edited, so that two people can change different ones.
 * @param {SubmitEvent} event
 * @param {KitchenView} kitchen
 */
async function save(event, kitchen) {
  const get = readForm(event),
    area = /** @type {Area | undefined} */ (kitchen.area);
  const file = /** @type {HTMLFormElement} */ (event.target).polygon.files[0];
  if (Boolean(get("lat")) !== Boolean(get("lon"))) return show(kitchen.id, t("office.half_place"));
  const polygon = area?.type ? area : null,
    circle = get("radius") ? { radius_m: Math.round(1_000 * Number(get("radius"))) } : null;
  const wanted = {
    name: get("name"),
    place: get("lat") ? { lat: Number(get("lat")), lon: Number(get("lon")) } : null,
    area: circle ?? polygon,
    groups: get("groups")
      .split(/[\s,]+/)
      .filter(Boolean),
  };
  try {
    if (file) wanted.area = JSON.parse(await file.text());
  } catch {
    return show(kitchen.id, t("office.not_json"));
  }
  const isEdited = (/** @type {[string, unknown]} */ [name, value]) =>
    JSON.stringify(value) !== JSON.stringify(Reflect.get(kitchen, name) ?? null);
  return change(kitchen.id, Object.fromEntries(Object.entries(wanted).filter(isEdited)));
}

/**
 * @param {string} id
 * @param {object} changes
 */
const change = async (id, changes) => show(id, (await send("PATCH", `/v1/kitchens/${id}`, changes)).fault);

/**
 * @param {string} id
 * @param {string} fault
 */
function show(id, fault) {
  outcome = { id, fault };
  page.redraw();
}
