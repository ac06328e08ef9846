//! Measures the cost of signatures: the time per instruction, and the effect on a whole kitchen's latency and failover time.
//!
//! The whole-kitchen measurements end when an instruction arrives at a device, so they exclude the time needed to verify that instruction.

use std::collections::BTreeMap;
use std::time::Instant;

use anyhow::Result;
use serde::Serialize;
use tokio_util::sync::CancellationToken;

use super::{Distribution, failover, latency};
use brigade_device::Verifier;
use brigade_protocol::signature::{SigningKey, sign};
use brigade_protocol::{Epoch, Leaf};

const SAMPLES: u64 = 2_000;
const TOPIC: &str = "brigade/v1/main-street/robot1/cmd";
const INSTRUCTION: &[u8] =
    br#"{"v":1,"id":"1042-0","boot":"00ab54a98ceb1f0a","epoch":1099511628776,"idx":1042,"ttl_ms":5000,
"op":"task.start","task":{"id":"17.0.0-prep","att":1,"pizza":"17.0.0","act":"prep","lane":0,
"params":{"ms":60000,"recipe":"margherita"},"start_within_ms":10000,"max_ms":30000}}"#;

/// Time to sign and to verify one `task.start`.
#[derive(Debug, Serialize)]
pub(super) struct Cost {
    sign_us: Distribution,
    /// Verification time, including the device library's replay check.
    verify_us: Distribution,
}

/// Times for each measurement, in milliseconds, first without signatures and then with them.
#[derive(Debug, Serialize)]
pub(super) struct Comparison(BTreeMap<&'static str, [Distribution; 2]>);

pub(super) fn measure_cost() -> Result<Cost> {
    let key: SigningKey = brigade_host::secret::draw("").parse()?;
    let mut verifier = Verifier::new(vec![key.public_key()]);
    let (mut sign_us, mut verify_us) = (Vec::new(), Vec::new());
    for counter in 0..SAMPLES {
        let began = Instant::now();
        let payload = sign(&key, TOPIC, INSTRUCTION, counter);
        let signed = Instant::now();
        verifier.check_message(Epoch(0), TOPIC, Leaf::Cmd, &payload)?;
        verify_us.push(signed.elapsed().as_secs_f64() * 1e6);
        sign_us.push((signed - began).as_secs_f64() * 1e6);
    }
    Ok(Cost { sign_us: Distribution::of(sign_us), verify_us: Distribution::of(verify_us) })
}

/// Runs the kitchen four times: once without signatures, twice with them, and once more without them. This sequence cancels out any steady
/// drift in the machine's speed.
pub(super) async fn compare_kitchens(trials: u32, stop: &CancellationToken) -> Result<Comparison> {
    let mut samples: BTreeMap<&'static str, [Vec<f64>; 2]> = BTreeMap::new();
    for signed in [false, true, true, false] {
        let latency = latency::measure(trials, signed, stop).await?;
        let failover = failover::measure(trials.div_ceil(2), None, signed, stop).await?;
        let latencies = [
            ("order to instruction", latency.instructed_ms),
            ("report to instruction", latency.report_to_instruction_ms),
        ];
        let failovers = failover.instructed_ms.into_iter().map(|(fault, spread)| (fault.name(), spread));
        for (name, spread) in failovers.chain(latencies) {
            samples.entry(name).or_default()[usize::from(signed)].extend(spread.values);
        }
    }
    Ok(Comparison(samples.into_iter().map(|(name, values)| (name, values.map(Distribution::of))).collect()))
}

impl Cost {
    pub(super) fn print(&self) {
        println!(
            "\nOne instruction (median): {:.0} µs to sign, {:.0} µs to verify",
            self.sign_us.p50, self.verify_us.p50
        );
    }
}

impl Comparison {
    pub(super) fn print(&self) {
        let describe = |d: &Distribution| format!("{:.2} ({:.1} to {:.1}, n={})", d.p50, d.min, d.max, d.count);
        println!("\n{:28}{:36}{:36}ratio", "Median and range in ms", "unsigned", "signed");
        for (name, [unsigned, signed]) in &self.0 {
            println!("  {name:26}{:36}{:36}{:.2}", describe(unsigned), describe(signed), signed.p50 / unsigned.p50);
        }
    }
}
