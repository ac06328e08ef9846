// Says how to set up backup copies and alerts. Both run commands or call other servers, so they are set up on a node, not on the page.

import { h } from "../dom.js";
import { t } from "../text.js";

const COMMANDS = {
  backups: `copy_command = 'rclone copy --config /etc/brigade/rclone.conf "$BACKUP_FILE" safe:'`,
  alerts: "brigade ctl webhooks put phone URL --alerts && brigade ctl webhooks test",
};

export const drawSafeguards = () =>
  Object.entries(COMMANDS).map(([name, command]) =>
    h(
      "section.panel",
      { key: name, id: `setup/${name}` },
      h("h2", {}, t(`checklist.${name}`)),
      h("p", {}, t(`checklist.${name}.how`)),
      h("code.copy", {}, command),
    ),
  );
