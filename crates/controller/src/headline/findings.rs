//! Lists what is wrong with the cooking. The headline words it for staff. Alerts, `doctor` and head office get each problem in it.

use brigade_api::Message;
use brigade_kitchen::{Kitchen, NodeId};
use brigade_protocol::health::KitchenProblem;
use brigade_web::webhook::Severity;

use super::question::{describe_subject, join};
use super::{Control, Facts, describe_backend_problem, describe_holds};

/// The causes that can't be judged while no device obeys.
const NEED_CONTROL: &[&str] = &["cannot_cook", "device", "no_progress", "ovens", "stage", "waiting"];
/// The same during a hold of the whole kitchen.
const NEED_MOTION: &[&str] = &["cannot_cook", "device", "no_progress"];
/// Every cause begins with the empty text.
const EVERYTHING: &[&str] = &[""];

/// The values of a question that can name its subject, in order of preference.
const SUBJECTS: [&str; 8] = ["ingredient", "place", "device", "devices", "pizza", "order", "recipe", "dishes"];

/// The problems with one cause.
pub(super) struct Finding {
    cause: &'static str,
    pub severity: Severity,
    /// The subject and the summary of each problem.
    parts: Vec<(String, Message)>,
    /// The words for a headline without an alarm.
    pub messages: Vec<Message>,
    /// True if it has no visible effect on cooking. The headline never omits it, because it would go unnoticed.
    pub is_invisible: bool,
}

impl Finding {
    /// Returns a warning about the whole kitchen.
    fn warn(cause: &'static str, message: Message) -> Self {
        let parts = vec![(String::new(), message.clone())];
        Self { cause, severity: Severity::Warning, parts, messages: vec![message], is_invisible: false }
    }

    fn alarm(cause: &'static str, summary: Message) -> Self {
        Self { severity: Severity::Alarm, ..Self::warn(cause, summary) }
    }

    /// Returns a warning in which each named node is one problem. None if `sentences` is empty.
    fn warn_of_nodes(cause: &'static str, sentences: Vec<(NodeId, Message)>) -> Option<Self> {
        let first = Self::warn(cause, sentences.first()?.1.clone());
        let messages = sentences.iter().map(|(_, message)| message.clone()).collect();
        let mut parts: Vec<_> = sentences.into_iter().map(|(node, message)| (node.to_string(), message)).collect();
        parts.dedup_by(|(one, _), (other, _)| one == other);
        Some(Self { parts, messages, ..first })
    }

    /// Makes it one problem for each subject, with the summary `problem.CAUSE`.
    fn split(self, subjects: impl IntoIterator<Item = impl ToString>) -> Self {
        let summary = Message::new(&format!("problem.{}", self.cause));
        let describe = |subject: String| (subject.clone(), summary.clone().with("subject", subject));
        Self { parts: subjects.into_iter().map(|subject| describe(subject.to_string())).collect(), ..self }
    }
}

impl Facts {
    /// Returns the findings, most urgent first.
    pub(super) fn list_findings(&self) -> Vec<Finding> {
        let hide = |finding| Finding { is_invisible: true, ..finding };
        let invisible = self.list_invisible_warnings().into_iter().flatten().map(hide);
        self.list_alarms().into_iter().chain(self.list_warnings()).flatten().chain(invisible).collect()
    }

    fn list_alarms(&self) -> [Option<Finding>; 6] {
        let is_lost = self.is_uncontrolled() && self.find_interruption().is_none();
        let stall = self.describe_stall().filter(|_| !self.is_new && self.holds.is_none());
        let is_stuck = self.replica.is_cooking_stuck && stall.is_none();
        [
            is_lost.then(|| Finding::alarm("control", self.summarize_lost_control())),
            self.unattended.as_ref().and_then(|ovens| Some(Finding::alarm("ovens", ovens.describe().next()?))),
            self.holds.as_deref().map(|holds| Finding::alarm("hold", describe_holds(holds))),
            stall.map(|summary| Finding::alarm("cannot_cook", summary)),
            is_stuck.then(|| Finding::alarm("no_progress", Message::new("headline.no_progress"))),
            self.is_question_overdue.then(|| Finding::alarm("unanswered", Message::new("problem.unanswered"))),
        ]
    }

    /// Returns the most specific sentence about the cause.
    fn summarize_lost_control(&self) -> Message {
        let first = self.describe_lost_control().swap_remove(0);
        let explanation = self.replica.explain_standstill().filter(|_| first.key == "headline.nobody");
        explanation.map_or(first, |[cause, _]| cause)
    }

    fn list_warnings(&self) -> [Option<Finding>; 9] {
        let when = |holds: bool, cause, key| holds.then(|| Finding::warn(cause, Message::new(key)));
        let out = &self.devices_out;
        let slower = Message::new("headline.slower").with("count", out.len()).with("devices", join(out));
        let name_late =
            |order| Message::new("headline.late").with("count", self.late_orders.len()).with("order", order);
        let delayed =
            self.delayed_order.as_ref().map(|order| Message::new("headline.will_be_late").with("order", order));
        let ask = |question: &Message| Finding {
            parts: self.questions.iter().map(|question| (name_subject(question), question.clone())).collect(),
            messages: [question].into_iter().chain(&self.reminder).cloned().collect(),
            ..Finding::warn("question", question.clone())
        };
        // It ends by itself, so no alert needs it.
        let clearing =
            when(self.is_clearing, "clearing", "headline.clearing").map(|it| Finding { parts: Vec::new(), ..it });
        let name_disk = |node: &NodeId| (*node, Message::new("headline.disk").with("node", node));
        [
            Finding::warn_of_nodes("disk", self.replica.low_disks.iter().map(name_disk).collect()),
            self.question.as_ref().map(ask),
            clearing.filter(|_| !self.awaits_all_clear),
            when(self.is_new, "setup", "headline.setting_up"),
            when(self.replica.is_leader_slow, "slow_nodes", "headline.slow_control"),
            (!out.is_empty()).then(|| Finding::warn("device", slower).split(out)),
            when(self.is_menu_empty && !self.is_new, "menu", "headline.no_menu"),
            when(self.is_draining, "draining", "headline.draining"),
            self.late_orders.first().map(name_late).or(delayed).map(|late| Finding::warn("late", late).split([""])),
        ]
    }

    fn list_invisible_warnings(&self) -> [Option<Finding>; 10] {
        let cloned = &self.replica.cloned_nodes;
        let name_clone = |node| Finding::warn("cloned", Message::new("headline.cloned").with("node", node));
        // `upkeep` lists the problem, so this finding only has words for the headline.
        let name_refusal = |node| Finding {
            parts: Vec::new(),
            ..Finding::warn("upgrade", Message::new("upgrade.refused").with("node", node))
        };
        [
            self.printer.clone().map(|message| Finding::warn("printer", message)),
            self.backend_problem.map(|problem| Finding::warn("backend", describe_backend_problem(problem))),
            self.judge_nodes(),
            Finding::warn_of_nodes("link", self.replica.describe_defects()),
            self.replica.describe_stuck_stage().map(|message| Finding::warn("stage", message)),
            self.long_wait.clone().map(|message| Finding::warn("waiting", message)),
            cloned.first().map(|node| name_clone(node).split(cloned)),
            self.judge_files(),
            self.replica.refusing_nodes.first().map(name_refusal),
            self.lacks_spare.then(|| Finding::warn("no_spare", Message::new("headline.no_spare"))),
        ]
    }

    fn judge_files(&self) -> Option<Finding> {
        let describe = |(node, key): &(_, String)| {
            (format!("{node}"), Message::new("headline.configuration").with("node", node).with("key", key))
        };
        let parts: Vec<(String, Message)> = self.replica.differing_files.iter().map(describe).collect();
        let first = parts.first()?.1.clone();
        Some(Finding { parts, ..Finding::warn("configuration", first) })
    }

    fn judge_nodes(&self) -> Option<Finding> {
        let mut finding = match self.replica.is_any_node_down() {
            true => Finding::warn("node", Message::new("headline.replica")).split(self.replica.list_down_nodes()),
            false => {
                let summary =
                    self.replica.describe_stalls().next().unwrap_or_else(|| Message::new("headline.slow_control"));
                Finding { messages: Vec::new(), ..Finding::warn("slow_nodes", summary) }
            }
        };
        finding.messages.extend(self.replica.describe_nodes());
        Some(finding).filter(|finding| !finding.messages.is_empty())
    }

    /// Returns the problems, and the causes that this replica can't judge at present. `self` must have been made from `kitchen`.
    pub(super) fn into_problems(mut self, kitchen: &Kitchen) -> (Vec<KitchenProblem>, &'static [&'static str]) {
        let open = kitchen.incidents().filter(|incident| incident.answer.is_none());
        self.questions = open.map(|incident| describe_subject(&incident.question, kitchen)).collect();
        if self.holds.is_some() {
            // The hold explains why the others don't work.
            let is_up = |id: &String| kitchen.devices().any(|it| it.id.as_str() == id && it.is_up());
            self.devices_out.retain(|id| !is_up(id));
        }
        self.list_problems()
    }

    pub(super) fn list_problems(&self) -> (Vec<KitchenProblem>, &'static [&'static str]) {
        let mut findings = self.list_findings();
        let hidden = if self.replica.is_cut_off {
            // The state may be stale.
            findings.retain(|finding| ["control", "node", "disk"].contains(&finding.cause));
            EVERYTHING
        } else if self.is_uncontrolled() || self.replica.control == Control::Unknown {
            findings.retain(|finding| !NEED_CONTROL.contains(&finding.cause));
            NEED_CONTROL
        } else if self.holds.is_some() {
            NEED_MOTION
        } else {
            &[]
        };
        let describe = |Finding { cause, severity, parts, .. }| {
            parts.into_iter().map(move |(subject, summary): (String, Message)| {
                let cause = if cause == "question" { summary.key.clone() } else { cause.to_owned() };
                severity.describe_problem(&cause, &subject, summary)
            })
        };
        (findings.into_iter().flat_map(describe).collect(), hidden)
    }
}

fn name_subject(question: &Message) -> String {
    SUBJECTS.into_iter().find_map(|name| question.values.get(name)).map_or("the kitchen", String::as_str).to_owned()
}
