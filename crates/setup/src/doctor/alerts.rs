//! Says how each receiver of alerts has last answered. It sends nothing, because that would ring the owner's phone.

use brigade_api::kitchen::upkeep::{ReceiverView, ReceiversView};
use brigade_controller::config::Config;

use super::Finding;
use crate::local_node::LocalNode;

const TOPIC: &str = "alerts";
const TEST: &str = "run `brigade ctl webhooks test`";

pub(crate) async fn check_alerts(config: &Config) -> Vec<Finding> {
    let is_witness = config.nodes.iter().any(|node| node.id == config.node && node.witness);
    let Some(node) = LocalNode::of(config).filter(|_| !is_witness) else { return Vec::new() };
    match node.get::<ReceiversView>(&format!("{}/v1/alerts/receivers", node.urls[0])).await {
        Err(_) => vec![Finding::unchecked(TOPIC, "the node did not say who receives them")],
        Ok(all) if all.items.is_empty() => {
            vec![Finding::warning(TOPIC, "no webhook receives them", "see docs/operate/alerts.md")]
        }
        Ok(all) => all.items.into_iter().map(judge_receiver).collect(),
    }
}

fn judge_receiver(ReceiverView { id, confirmed, failure, refusal, .. }: ReceiverView) -> Finding {
    match (refusal, failure) {
        (Some(why), _) => {
            Finding::warning(TOPIC, format!("this node can't call {id}: {why}"), format!("correct that, and {TEST}"))
        }
        (None, Some(why)) => Finding::warning(
            TOPIC,
            format!("the last message to {id} failed: {why}"),
            format!("correct the webhook, and {TEST}"),
        ),
        (None, None) if confirmed => Finding::ok(TOPIC, format!("{id} has taken its last message")),
        (None, None) => Finding::warning(TOPIC, format!("{id} has never taken a message at its present address"), TEST),
    }
}
