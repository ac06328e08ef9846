//! Tells the user how to connect their own devices to a running demo.

use super::{Args, say};
use crate::cli::local::Site;

/// Prints the kitchen's name and brokers, and a command that adds a robot.
pub(super) fn invite_devices(args: &Args, site: &Site) {
    let (kitchen, brokers) = (site.name(), site.brokers().join(","));
    let note = if args.line.is_some() { " (this replaces the kitchen and brokers in the line file)" } else { "" };
    say(&format!("Devices connect to kitchen {kitchen} at {brokers}{note}"));
    if !args.closed {
        let (program, simulated) = (find_program(), if args.kitchens.is_some() { " --simulated" } else { "" });
        say("To add your own robot, run this in another terminal. Your script replaces the quoted part:");
        say(&format!(
            "  {program} robot --kind before-oven --broker {brokers}{simulated} --exec 'sleep $DEVICE_SECONDS; echo'"
        ));
    }
}

pub(super) fn suggest_order(site: &Site) {
    say("To give your robot work:");
    say(&format!("  {} ctl --api {} orders place --recipe margherita", find_program(), site.apis().join(",")));
}

/// Returns the name by which the user started this program, which may not be on the PATH.
fn find_program() -> String {
    let name = std::env::args_os().next().map_or("brigade".into(), |name| name.to_string_lossy().into_owned());
    if name.contains(' ') { format!("'{name}'") } else { name }
}
