// The live picture: the replicas, the line that they control, and the pizzas on it. It stands still while its data is out of date.

/** @import { DeviceView } from "kitchen-api" */
/** @import { Layout } from "./layout.js" */

import { judgeMember } from "../cluster.js";
import { data } from "../data.js";
import { h, loadStyles } from "../dom.js";
import { isLeaderless, isLost, isOld } from "../headline.js";
import { idPizzas } from "../store.js";
import { t } from "../text.js";
import { CAMERA_HEIGHT, CAMERA_WIDTH, STATION_HEIGHT, TOP, layOut } from "./layout.js";
import { COUNTER, END_WIDTH, QUEUE, drawPizzas, locatePizzas, measureShelf } from "./pizzas.js";
import { clip, drawDevice, drawFrame, drawShelf, judgeDevice, measureDevice } from "./stations.js";

await loadStyles("picture.css");

/**
 * A view can lay buttons over the picture. `badge` is shown on the button, and `label` is added to its name.
 * @typedef {{ onclick: () => unknown, badge?: string, label?: string }} Button
 * @typedef {{ findDeviceButton?: (device: DeviceView) => Button | null, findNodeButton?: (node: number) => Button | null }} Buttons
 */

const REPLICA_WIDTH = 128;

/**
 * Returns the position of a device in the line: stations, loaders, ovens, unloaders, and finishers that only reach a shelf.
 * @param {DeviceView} device
 */
function findStage({ actions, layout }) {
  if (actions.includes("load")) return 1;
  if (actions.includes("prep")) return 0;
  if (actions.includes("bake")) return 2;
  return layout?.reach?.every(place => Object.hasOwn(data.settings?.shelves ?? {}, place)) ? 4 : 3;
}

/**
 * Returns the picture and its text equivalent.
 * @param {string} id The element that the picture fills.
 * @param {Buttons} [buttons]
 */
export function drawPicture(id, buttons = {}) {
  const { clientWidth: width = 0, clientHeight: height = 0 } = document.getElementById(id) ?? {};
  if (!data.devices || width < 100 || height < 100) return [];
  const present = data.devices.filter(device => device.standing !== "RETIRED"),
    isStale = isOld() || isLost(),
    pizzas = idPizzas();
  const devices = present.filter(device => device.kind !== "camera"),
    cameras = present.filter(device => device.kind === "camera"),
    shelves = data.settings?.shelves ?? {};
  const list = (/** @type {number} */ stage) =>
    devices
      .filter(device => findStage(device) === stage)
      .map(device => ({ id: device.id, width: measureDevice(device) }));
  const racks = Object.entries(shelves).map(([id, slots]) => ({ id, width: measureShelf(slots) })),
    counter = { id: COUNTER, width: END_WIDTH };
  const stages = [
    [{ id: QUEUE, width: END_WIDTH }],
    ...[0, 1, 2, 3].map(list),
    ...(list(4).length > 0 ? [racks, list(4), [counter]] : [[...racks, counter]]),
  ];
  const layout = layOut(
    stages.filter(stage => stage.length > 0),
    cameras.length,
    { width, height },
  );
  if (!isStale) locatePizzas({ devices, shelves, orders: [...(data.handout ?? []), ...(data.open ?? [])], pizzas });
  const judge = (/** @type {DeviceView} */ device) => ({
    ...judgeDevice(device, pizzas, data.incidents ?? []),
    ...(isStale && { timer: undefined }),
  });
  const judged = new Map(present.map(device => [device, judge(device)]));
  const place = (/** @type {string} */ id, /** @type {unknown} */ drawing) =>
    h("g", { key: id, transform: `translate(${layout.boxes.get(id)?.x} ${layout.boxes.get(id)?.y})` }, drawing);
  const waiting = t("picture.pizzas", { count: data.kitchen?.pizzas.QUEUED ?? 0 }),
    ready = t("todo.ready", { count: data.handout?.length ?? 0 });
  return [
    h(
      "svg.scene",
      { viewBox: `0 0 ${layout.width} ${layout.height}`, "aria-hidden": "true", class: isStale && "stale" },
      h("path.flow", { d: traceFlow(layout) }),
      h("path.reach", { d: traceReach(devices, layout) }),
      drawControl(layout),
      h(
        "g",
        {},
        place(QUEUE, h("g.station", {}, drawFrame(END_WIDTH, t("picture.queue"), waiting))),
        place(COUNTER, h("g.station", {}, drawFrame(END_WIDTH, t("view.counter"), ready))),
        Object.entries(shelves).map(([id, slots]) => place(id, drawShelf(id, slots, measureShelf(slots)))),
        [...judged]
          .filter(([device]) => device.kind !== "camera")
          .map(([device, state]) => place(device.id, drawDevice(device, state))),
      ),
      h(
        "g",
        {},
        [...judged]
          .filter(([device]) => device.kind === "camera")
          .map(([device, state], n) => drawCamera(device, state, n, cameras.length, layout)),
      ),
      // A new size replaces the pizzas, so that they don't glide from their old positions.
      h("g", { key: `${layout.width}x${layout.height}` }, drawPizzas(layout)),
    ),
    h(
      "ul.unseen",
      {},
      [
        describeControl(),
        `${t("picture.queue")}: ${waiting}`,
        ...[...judged].map(([{ id }, { text }]) => `${id}: ${text}`),
        `${t("view.counter")}: ${ready}`,
      ].map(text => h("li", {}, text)),
    ),
    h("div", {}, drawButtons(buttons, present, layout)),
    isStale && h("p.frozen", {}, t("picture.stale")),
  ].filter(Boolean);
}

/**
 * Returns an arrow between each stage and the next.
 * @param {Layout} layout
 */
const traceFlow = ({ stages, isUpright }) =>
  stages
    .slice(1)
    .map(([to], n) => {
      const from = stages[n][1],
        [x, y] = [(from.x + to.x) / 2, (from.y + to.y) / 2];
      return isUpright ? `M${x - 9} ${y - 4}l9 8 9 -8` : `M${x - 4} ${y - 9}l8 9 -8 9`;
    })
    .join("");

/**
 * Returns a line from each robot with a limited reach to each of its places.
 * @param {DeviceView[]} devices
 * @param {Layout} layout
 */
function traceReach(devices, { boxes }) {
  const pairs = devices.flatMap(({ id, layout }) =>
    (layout?.reach ?? []).map(place => [boxes.get(id), boxes.get(place)].filter(box => box !== undefined)),
  );
  return pairs
    .map(ends => `M${ends.map(({ x, y, width }) => `${x + width / 2} ${y + STATION_HEIGHT / 2}`).join("L")}`)
    .join("");
}

const findCharge = () => (isLeaderless() ? null : data.kitchen?.in_charge);

function describeControl() {
  const charge = findCharge();
  return charge ? t("cluster.in_charge", charge) : t("cluster.nobody");
}

/** @param {number} width */
function placeNodes(width) {
  const members = data.cluster?.members ?? [],
    step = Math.min(REPLICA_WIDTH + 8, (width - 8) / Math.max(1, members.length));
  return { members, step, findCentre: (/** @type {number} */ n) => width / 2 + (n + 0.5 - members.length / 2) * step };
}

/**
 * Returns real buttons, so that a keyboard and a screen reader reach them too.
 * @param {Buttons} buttons
 * @param {DeviceView[]} devices
 * @param {Layout} layout
 */
function drawButtons({ findDeviceButton, findNodeButton }, devices, layout) {
  const { members, step, findCentre } = placeNodes(layout.width);
  const nodes = members.map((member, n) => ({
    name: t("cluster.replica", member),
    button: findNodeButton?.(member.node),
    x: findCentre(n) + 4 - step / 2,
    y: 6,
    width: step - 8,
    height: 36,
  }));
  const stations = devices.flatMap(device => {
    const box = layout.boxes.get(device.id);
    return box ? [{ name: device.id, button: findDeviceButton?.(device), ...box, height: STATION_HEIGHT }] : [];
  });
  const percent = (/** @type {number} */ part, /** @type {number} */ whole) => `${((100 * part) / whole).toFixed(2)}%`;
  return [...nodes, ...stations].map(
    ({ name, button, x, y, width, height }) =>
      button &&
      h(
        "button.hotspot",
        {
          key: name,
          "data-name": name,
          onclick: button.onclick,
          "aria-label": [name, button.badge, button.label].filter(Boolean).join(": "),
          style: {
            left: percent(x, layout.width),
            top: percent(y, layout.height),
            width: percent(width, layout.width),
            height: percent(height, layout.height),
          },
        },
        button.badge && h("span.badge", {}, h("span", {}, name), " ", h("span", {}, button.badge)),
      ),
  );
}

/**
 * Returns the replicas, and the cable from the one in charge to the line.
 * @param {Layout} layout
 */
function drawControl({ width }) {
  const { members, step, findCentre } = placeNodes(width);
  const leader = members.findIndex(member => member.node === findCharge()?.node && judgeMember(member)[0] !== "bad");
  const replicas = members.map((member, n) => {
    const [level, state] = judgeMember(member),
      isLeader = n === leader;
    return h(
      "g.replica",
      {
        key: member.node,
        "data-tone": isLeader ? "busy" : level,
        "data-leads": isLeader,
        transform: `translate(${findCentre(n)} 6)`,
      },
      h("rect.frame", { x: 4 - step / 2, width: step - 8, height: 36, rx: 7 }),
      h("circle.lamp", { cx: 17 - step / 2, cy: 18, r: 5 }),
      h("text.name", { x: 29 - step / 2, y: 16 }, t("cluster.replica", member)),
      h("text.role", { x: 29 - step / 2, y: 30 }, t(isLeader ? "picture.in_charge" : `cluster.${state}`)),
    );
  });
  return h(
    "g.control",
    { class: leader < 0 && "cut" },
    h("path.cable", { d: `M12 ${TOP - 8}H${width - 12}` }),
    h(
      "g.plug",
      { style: leader < 0 ? {} : { transform: `translateX(${findCentre(leader)}px)` } },
      h("path.cable", { d: `M0 42V${TOP - 8}` }),
      h("circle", { cy: TOP - 8, r: 5 }),
    ),
    replicas,
  );
}

/**
 * @param {DeviceView} camera
 * @param {{ level: string, text: string }} judged
 * @param {number} n
 * @param {number} count
 * @param {Layout} layout
 */
function drawCamera({ id }, { level, text }, n, count, { width, height }) {
  const columns = Math.min(count, Math.max(1, Math.floor((width - 8) / CAMERA_WIDTH)));
  const [x, y] = [
    width / 2 + ((n % columns) - columns / 2) * CAMERA_WIDTH,
    height - 4 - CAMERA_HEIGHT * (Math.floor(n / columns) + 1),
  ];
  return h(
    "g.camera",
    { key: id, "data-tone": level, "data-station": id, transform: `translate(${x} ${y})` },
    h("path", { d: "M6 7h14v4l6-3v12l-6-3v4H6z" }),
    h("text", { x: 31, y: 18 }, clip(level === "bad" || level === "warn" ? `${id}: ${text}` : id, CAMERA_WIDTH - 28)),
  );
}
