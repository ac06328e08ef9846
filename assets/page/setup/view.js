// The view in which staff count the stock, and admins set the opening hours and the settings.

import { may } from "../access.js";
import { h } from "../dom.js";
import { drawHours } from "./hours.js";
import { drawSettings } from "./settings.js";
import { drawStock } from "./stock.js";

export const drawSetup = () => [h("div.setup", {},
  h("div", {}, drawStock()), h("div", {}, may("/v1/kitchen/hours", "PUT") && drawHours(), may("/v1/kitchen/settings", "PUT") && drawSettings()))];
