// Today's output compared with yesterday's. The data comes from the kitchen's record, so it survives a reload.

import { h } from "./dom.js";
import { lazy } from "./lazy.js";
import { store } from "./store.js";
import { formatHour, t } from "./text.js";

const QUARTER_MS = 900_000, DAY = 96, HEIGHT = 100;
/** Minimum width of the chart, in quarter hours. */
const SPAN_MIN = 16;

const today = lazy(async () => (await import("./report/today.js")).drawToday);

export function history() {
  if (!store.production || !store.kitchen) return [];
  const start = Date.parse(store.production.today_starts_at), rate = store.kitchen.rate;
  // `slot` counts quarter hours from the start of today, so it is negative for yesterday.
  const rows = store.production.items.map(row => ({ ...row, slot: Math.floor((Date.parse(row.group) - start) / QUARTER_MS) })).filter(row => row.slot >= -DAY);
  const sum = (name, isToday) => rows.filter(row => row.slot >= 0 === isToday).reduce((total, row) => total + row[name], 0);
  const total = name => figure(sum(name, true), t(`history.${name}`), t("history.yesterday", { count: sum(name, false) }));
  return [h("div.figures", {}, total("packed"), total("discarded"),
    rate && figure(Math.round(rate.pizzas_per_hour), t("history.rate"), t("history.limit", { count: Math.round(rate.limit_per_hour) })),
    today("punctuality")),
  h("div", {}, today("findings")), chart(rows, start)];
}

const figure = (n, what, note) => h("div.figure", {}, h("b", {}, String(n)), what, h("small.soft", {}, note));

function chart(rows, start) {
  const place = row => (row.slot + DAY) % DAY, places = [...rows.map(place), Math.floor((Date.now() - start) / QUARTER_MS)];
  const last = Math.max(...places), first = Math.min(...places, last - SPAN_MIN + 1), span = last - first + 1;
  const top = Math.max(1, ...rows.map(row => row.packed + row.discarded));
  const bar = (kind, row, below, count) => h("rect", { class: kind, x: place(row) - first + (row.slot < 0 ? 0.1 : 0.5), width: 0.4, y: HEIGHT * (1 - (below + count) / top), height: (HEIGHT * count) / top });
  const title = t("history.chart", { count: top });
  return h("figure", {}, h("figcaption", {}, h("small.soft", {}, title)),
    h("svg", { viewBox: `0 0 ${span} ${HEIGHT}`, preserveAspectRatio: "none", role: "img", "aria-label": title },
      rows.map(row => (row.slot < 0 ? bar("yesterday", row, 0, row.packed) : [bar("today", row, 0, row.packed), bar("discarded", row, row.packed, row.discarded)]))),
    h("div.axis", {}, [0, 0.5, 1].map(share => h("small.soft", {}, formatHour(start + (first + share * span) * QUARTER_MS)))));
}
