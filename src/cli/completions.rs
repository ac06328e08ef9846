//! `brigade completions SHELL`: prints a shell completion script. The script and `--help` are generated from the same definition, so they
//! always match.

use std::io::{self, Write};

use anyhow::Result;
use clap::{CommandFactory, ValueEnum};
use clap_complete::{Shell as Known, generate};

#[derive(clap::Args)]
#[command(after_help = "To install the script:\n  \
    bash  brigade completions bash > /etc/bash_completion.d/brigade\n  \
    zsh   brigade completions zsh > /usr/local/share/zsh/site-functions/_brigade\n  \
    fish  brigade completions fish > ~/.config/fish/completions/brigade.fish")]
pub struct Args {
    /// Shell to generate the script for
    #[arg(value_enum)]
    shell: Shell,
}

/// Supported shells. Only shells with tested completion scripts are listed.
#[derive(Clone, Copy, ValueEnum)]
enum Shell {
    Bash,
    Zsh,
    Fish,
}

/// Prints the script. A closed pipe (`| head`) is not an error.
pub fn run(args: &Args) -> Result<()> {
    let shell = match args.shell {
        Shell::Bash => Known::Bash,
        Shell::Zsh => Known::Zsh,
        Shell::Fish => Known::Fish,
    };
    let mut script = Vec::new();
    generate(shell, &mut super::Cli::command(), "brigade", &mut script);
    match io::stdout().write_all(&script) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => Ok(written?),
    }
}
