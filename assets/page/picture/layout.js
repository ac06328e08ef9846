// Places the stations of the line in the picture, as large as the space allows. All lengths are in the picture's own units.

/**
 * @typedef {{ id: string, width: number }} Station
 * @typedef {{ x: number, y: number, width: number }} Box
 * @typedef {{ width: number, height: number, boxes: Map<string, Box>, stages: { x: number, y: number }[][], isUpright: boolean }} Layout
 */

export const STATION_HEIGHT = 104;
/** The replicas are above the line, and the cameras below it. */
export const TOP = 62,
  CAMERA_HEIGHT = 26,
  CAMERA_WIDTH = 132;
const GAP = 8,
  STAGE_GAP = 22,
  SCALE_MAX = 2.6;

/**
 * Returns the positions of the stations, which pizzas pass stage by stage. On a narrow screen, the line runs downwards.
 * @param {Station[][]} stages
 * @param {number} cameras
 * @param {{ width: number, height: number }} pixels
 * @returns {Layout}
 */
export function layOut(stages, cameras, pixels) {
  for (let scale = SCALE_MAX; ; scale *= 0.96) {
    const layout = arrange(
      stages,
      cameras,
      pixels.width / scale,
      pixels.height / scale,
      pixels.width < Math.max(560, 0.85 * pixels.height),
    );
    if (layout) return layout;
  }
}

/**
 * Returns null if the stations do not fit.
 * @param {Station[][]} stages
 * @param {number} cameras
 * @param {number} width
 * @param {number} height
 * @param {boolean} isUpright
 * @returns {Layout | null}
 */
function arrange(stages, cameras, width, height, isUpright) {
  const floor =
    height - TOP - GAP - CAMERA_HEIGHT * Math.ceil(cameras / Math.max(1, Math.floor((width - GAP) / CAMERA_WIDTH)));
  const [length, breadth] = isUpright ? [floor, width - GAP] : [width - GAP, floor];
  const grids = stages.map(stations => {
    const cell = [Math.max(...stations.map(station => station.width)) + GAP, STATION_HEIGHT + GAP],
      [along, across] = isUpright ? cell.reverse() : cell;
    const ranks = Math.ceil(stations.length / Math.floor(breadth / across));
    return { stations, along, across, ranks, files: Math.ceil(stations.length / ranks) };
  });
  const spare = length - grids.reduce((sum, grid) => sum + grid.ranks * grid.along, 0),
    gap = spare / Math.max(1, grids.length - 1);
  if (breadth <= 0 || width < 420 || !(gap >= STAGE_GAP)) return null;
  const toPoint = (/** @type {number} */ along, /** @type {number} */ across) =>
    isUpright ? { x: GAP / 2 + across, y: TOP + along } : { x: GAP / 2 + along, y: TOP + across };
  /** @type {Layout} */
  const layout = { width, height, boxes: new Map(), stages: [], isUpright };
  let start = 0;
  for (const { stations, along, across, ranks, files } of grids) {
    stations.forEach(({ id, width }, n) => {
      const centre = toPoint(
        start + (Math.floor(n / files) + 0.5) * along,
        breadth / 2 + ((n % files) + 0.5 - files / 2) * across,
      );
      layout.boxes.set(id, { x: centre.x - width / 2, y: centre.y - STATION_HEIGHT / 2, width });
    });
    layout.stages.push([toPoint(start, breadth / 2), toPoint(start + ranks * along, breadth / 2)]);
    start += ranks * along + gap;
  }
  return layout;
}
