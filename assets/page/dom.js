// Updates the document from plain descriptions of elements, and changes only what is different. So the focus, open menus and selections are
// preserved, even though the page is redrawn up to ten times a second. All values are inserted as text, so data from clients can't become markup.

const SVG = "http://www.w3.org/2000/svg";
const isShown = child => child !== null && child !== undefined && child !== false;

/** Describes an element: `h("button.small", { onclick, key }, "Hold")`. Children that are null or false are omitted. */
export function h(name, props, ...children) {
  const [tag, ...classes] = name.split(".");
  const all = { ...props };
  if (classes.length) all.class = [...classes, all.class].filter(Boolean).join(" ");
  return { tag, props: all, children: children.flat(5).filter(isShown) };
}

/** Changes the children of `parent` to match the descriptions. As in `h`, those that are null or false are omitted. */
export function patch(parent, described) {
  const wanted = described.filter(isShown), keyed = new Map();
  for (const node of parent.childNodes) if (node.made?.props.key !== undefined) keyed.set(node.made.props.key, node);
  // Unwanted nodes go first. Otherwise, their successors would be moved, which ends a transition and takes the focus away.
  const keys = new Set(keyed.size ? wanted.map(want => want.props?.key) : []);
  for (const [key, node] of keyed) if (!keys.has(key)) node.remove();
  let place = parent.firstChild;
  for (const want of wanted) {
    const node = fitting(want, place, keyed) ?? create(want, parent);
    if (node === place) place = place.nextSibling;
    else parent.insertBefore(node, place);
    update(node, want);
  }
  while (place) {
    const gone = place;
    place = place.nextSibling;
    gone.remove();
  }
}

/** Adds a style sheet that only one view needs. Returns once it is loaded, so that the view never appears without it. */
export const loadStyles = name => new Promise((onload, onerror) => {
  document.head.append(Object.assign(document.createElement("link"), { rel: "stylesheet", href: new URL(`../${name}`, import.meta.url), onload, onerror }));
});

/** Shows a headline in the page's banner: the first sentence in large type, and the others below it. */
export function drawHeadline([level, first, ...others]) {
  document.getElementById("banner").dataset.level = level;
  const headline = document.getElementById("headline");
  patch(headline, [first, others.length > 0 && h("small", {}, ` ${others.join(" ")}`)].filter(Boolean));
  if (!fitted) followWidth(headline);
  shrinkToFit(headline);
}

let fitted = "", width = 0;

/**
 * A button that appears beside the headline changes its room. The text must fit before that frame is painted. Fitting changes the
 * headline's height, which a browser reports as an error if the headline is still observed.
 */
function followWidth(node) {
  const observer = new ResizeObserver(([{ contentRect }]) => {
    if (contentRect.width === width) return;
    width = contentRect.width;
    observer.unobserve(node);
    shrinkToFit(node);
    requestAnimationFrame(() => observer.observe(node));
  });
  observer.observe(node);
}

/** Shrinks text to fit, because a wall screen can't be scrolled. Measuring is slow, so unchanged text is skipped. */
function shrinkToFit(node) {
  const state = [node.textContent, width, innerWidth, location.hash].join();
  if (state === fitted) return;
  fitted = state;
  for (let percent = 100; percent >= 60; percent -= 5) {
    node.style.setProperty("--fit", percent / 100);
    if (node.scrollHeight <= node.clientHeight + 1) return;
  }
}

/** Returns the existing node for this description, or null. */
function fitting(want, place, keyed) {
  if (typeof want !== "object") return place?.nodeType === Node.TEXT_NODE ? place : null;
  if (want.props.key !== undefined) {
    const node = keyed.get(want.props.key);
    return node?.made.tag === want.tag ? node : null;
  }
  return place?.made?.tag === want.tag && place.made.props.key === undefined ? place : null;
}

function create(want, parent) {
  if (typeof want !== "object") return document.createTextNode("");
  const isSvg = want.tag === "svg" || parent.namespaceURI === SVG;
  const node = isSvg ? document.createElementNS(SVG, want.tag) : document.createElement(want.tag);
  node.made = { tag: want.tag, props: {} };
  return node;
}

function update(node, want) {
  if (typeof want !== "object") {
    if (node.data !== String(want)) node.data = want;
    return;
  }
  // A description is never changed, so the same one needs no work.
  if (node.made === want) return;
  const before = node.made.props;
  for (const name of Object.keys(before)) if (!(name in want.props)) set(node, name, null);
  for (const [name, value] of Object.entries(want.props)) if (name === "style" || before[name] !== value) set(node, name, value);
  node.made = want;
  patch(node, want.children);
}

function set(node, name, value) {
  if (name === "key") return;
  if (name.startsWith("on") || name === "disabled" || name === "hidden" || name === "required") node[name] = value;
  // The content security policy forbids style attributes, so styles are set through the object model.
  else if (name === "style") for (const [key, v] of Object.entries(value ?? {})) node.style.setProperty(key, v);
  else if (value === null || value === undefined || value === false) node.removeAttribute(name);
  else node.setAttribute(name, value === true ? "" : value);
}
