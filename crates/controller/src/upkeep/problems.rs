//! Lists what is wrong with backups, disks, receivers and upgrades. These problems don't affect the cooking yet, so they stay out of the headline,
//! where they would hide a new warning for days.

use brigade_api::Message;
use brigade_api::kitchen::upkeep::COPY_COMMAND;
use brigade_kitchen::Kitchen;
use brigade_protocol::health::KitchenProblem;
use brigade_web::webhook::describe_upkeep;

use super::{Member, Upkeep};

impl Upkeep {
    /// The messages quote no command's output and no receiver's URL, because every viewer sees them.
    pub(crate) fn list_problems(&self) -> Vec<KitchenProblem> {
        let members = self.list_members();
        let mut problems: Vec<Message> = members.iter().flat_map(list_own_problems).collect();
        let has_copier = |member: &Member| !member.is_responding || member.report.settings.contains_key(COPY_COMMAND);
        if self.list_kitchen_settings().contains_key(COPY_COMMAND) && !members.iter().any(has_copier) {
            problems.push(Message::new("upkeep.no_copier"));
        } else if self.find_newest_copy().is_some_and(|copy| self.is_overdue(&copy)) {
            problems.push(Message::new("upkeep.copy_old"));
        }
        problems.extend(self.node.with_kitchen(list_failing_receivers));
        let describe_broker = |url: &String| Message::new("upkeep.broker_unfit").with("broker", url);
        problems.extend(self.status.borrow().unfit_brokers.iter().map(describe_broker));
        problems.extend(self.list_upgrade_problems(&members));
        problems.into_iter().map(describe_upkeep).collect()
    }
}

fn list_own_problems(Member { node, report, .. }: &Member) -> Vec<Message> {
    let Some(backups) = &report.backups else { return Vec::new() };
    let problems = [
        (backups.failure.is_some() || report.is_backup_overdue).then(|| Message::new("upkeep.backup_fails")),
        backups.copy_failure.as_ref().map(|_| Message::new("upkeep.copy_fails")),
        backups.full_in_days.map(|days| match days {
            0 => Message::new("upkeep.disk_full"),
            _ => Message::new("upkeep.disk_fills").with("count", days),
        }),
    ];
    problems.into_iter().flatten().map(|message| message.with("node", node)).collect()
}

fn list_failing_receivers(kitchen: &Kitchen) -> Vec<Message> {
    let rows = kitchen.webhooks().values().filter(|row| row.webhook.is_for_alerts());
    let failing = rows.filter(|row| {
        row.alerts.is_failing()
            || row.endpoint.is_disabled
            || (row.alerts.failures > 0 && row.endpoint.paused_until > kitchen.now())
    });
    failing.map(|row| Message::new("upkeep.receiver_fails").with("webhook", &row.webhook.id)).collect()
}
