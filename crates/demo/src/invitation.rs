//! Tells the user what to open, what to try, and how to connect their own devices to a running demo.

use super::{Args, say};
use crate::local::Site;

/// Prints the URL that the user should open, and makes it stand out from the surrounding output.
pub(super) fn print_page_url(url: &str) {
    say(&format!("\n  Open {url} in your browser.\n"));
}

/// Warns if the demo's ports differ from those in the README.
pub(super) fn warn_about_ports(args: &Args, site: &Site) {
    if !args.random_ports && !site.has_fixed_ports() {
        say("A port in the range 7400 to 7412 is already in use, so the addresses differ from those in the README");
    }
}

/// Prints the kitchen's name and brokers, and a command that adds a robot.
pub(super) fn print_device_instructions(args: &Args, site: &Site) {
    let (kitchen, brokers) = (site.name(), site.brokers().join(","));
    let note = if args.line.is_some() { " (this replaces the kitchen and brokers in the line file)" } else { "" };
    say(&format!("Devices connect to kitchen {kitchen} at {brokers}{note}"));
    if !args.closed {
        let (program, simulated) = (find_program(), if args.kitchens.is_some() { " --simulated" } else { "" });
        say("To add your own robot, run this in another terminal. Replace the quoted part with your script:");
        say(&format!(
            "  {program} robot --kind before-oven --broker {brokers}{simulated} --exec 'sleep $DEVICE_SECONDS; echo'"
        ));
    }
}

/// Prints commands that can be copied and run as is.
pub(super) fn suggest_commands(args: &Args, site: &Site) {
    let mut ctl = format!("{} ctl", find_program());
    // Pass `--api` explicitly if BRIGADE_API is set, because that variable may point to a real kitchen.
    if !site.has_fixed_ports() || std::env::var_os("BRIGADE_API").is_some() {
        ctl += &format!(" --api {}", site.apis().join(","));
    }
    if args.closed {
        ctl += &format!(" --token-file {}", site.admin_token().display());
    }
    say("The kitchen keeps running until you press Ctrl-C. In another terminal, try:");
    say(&format!("  {ctl} status"));
    say(&format!("  {ctl} orders place margherita"));
    say(&format!("  {ctl} report"));
    if let Some(url) = site.demo_url() {
        say(&format!("  curl -X POST {url}/demo/kill-leader"));
    }
}

/// Returns the name that this program was invoked with, since it may not be on the PATH.
fn find_program() -> String {
    let name = std::env::args_os().next().map_or("brigade".into(), |name| name.to_string_lossy().into_owned());
    if name.contains(' ') { format!("'{name}'") } else { name }
}
