//! Logging and metrics for a process. Logs are written to standard error, either as text or as one JSON object per line, and never contain
//! secrets. Counters and durations are recorded for Prometheus.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::io::IsTerminal;
use std::panic::PanicHookInfo;
use std::sync::OnceLock;
use std::time::Duration;

use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;
use tracing::{Level, Metadata};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::{LevelFilter, filter_fn};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

use brigade_host::output::{Log, count_dropped_lines, queue_log};
use brigade_host::shutdown;
use brigade_host::task::{self, Task};

use super::escape::{EscapedFields, EscapedLines};

/// Log settings for a process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Options {
    pub format: LogFormat,
    /// Log level or filter, such as `info` or `brigade=debug,info,openraft=warn`.
    pub filter: String,
}

impl Default for Options {
    fn default() -> Self {
        Self { format: LogFormat::Text, filter: "info,openraft=warn,mqtt5=warn".to_owned() }
    }
}

/// Format of log lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// Human-readable text.
    Text,
    /// One JSON object per line.
    Json,
}

/// Prepares a program that runs until it is stopped: a log that never makes it wait, signals, and the watchdog for its tasks. Returns a
/// token that is cancelled by a signal or a failed task. The program must end with `brigade_host::output::conclude`.
pub fn start_daemon(options: &Options) -> std::io::Result<CancellationToken> {
    queue_log();
    start(options);
    std::panic::set_hook(Box::new(log_panic));
    let stop = shutdown::on_signals()?;
    task::start_watchdog(&stop)?;
    Ok(stop)
}

/// Starts logging. `RUST_LOG` overrides the configured filter. If the filter is invalid, `info` is used.
pub fn start(options: &Options) {
    let filter = EnvFilter::try_from_default_env()
        .or_else(|_| EnvFilter::try_new(&options.filter))
        .unwrap_or_else(|_| EnvFilter::new("info"));
    let is_debugging = filter.max_level_hint() >= Some(LevelFilter::DEBUG);
    let quiet = filter_fn(move |line| is_debugging || !is_raft_retry(line));
    let colours = std::io::stderr().is_terminal();
    let logs = tracing_subscriber::fmt().with_env_filter(filter).with_ansi(colours).with_writer(Log::default);
    let started = match options.format {
        LogFormat::Text => logs.with_target(false).fmt_fields(EscapedFields).finish().with(quiet).try_init(),
        LogFormat::Json => logs.json().flatten_event(true).with_writer(|| EscapedLines).finish().with(quiet).try_init(),
    };
    // Tests start logging several times in one process. Only the first call has an effect.
    drop(started);
}

/// The standard hook would wait for a full pipe.
fn log_panic(panic: &PanicHookInfo<'_>) {
    let backtrace = Some(Backtrace::capture()).filter(|it| it.status() == BacktraceStatus::Captured);
    tracing::error!(backtrace = backtrace.map(tracing::field::display), "A thread {panic}");
}

/// Returns true if the log line is openraft's report that a request to a peer has failed. Every such failure is logged, which produces
/// about 18 lines a second. These lines are redundant, because the replica itself reports unreachable peers and storage errors.
fn is_raft_retry(line: &Metadata<'_>) -> bool {
    match line.target() {
        "openraft::core::heartbeat::failure_log"
        | "openraft::core::raft_core"
        | "openraft::engine::handler::replication_handler"
        | "openraft::replication" => *line.level() == Level::WARN,
        "openraft::replication::snapshot_transmitter" => *line.level() == Level::ERROR,
        _ => false,
    }
}

/// Upper bounds of the histogram buckets, in seconds. They cover everything from in-memory reads to writes that wait for an election.
const BUCKETS: [f64; 12] = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 5.0];

/// How often recorded samples are drained into histogram buckets. This limits memory use if nothing scrapes the metrics.
const UPKEEP: Duration = Duration::from_secs(5);

/// Names and descriptions of the recorded metrics. A name ending in `_total` is a counter, and one ending in `_duration_seconds` is a
/// histogram. All other metrics are gauges.
const RECORDED: [(&str, &str); 20] = [
    ("brigade_backend_exchanges_total", "Exchanges with kitchens."),
    ("brigade_backend_http_request_duration_seconds", "Duration of requests to the backend, by kind and route."),
    ("brigade_backend_http_requests_total", "Requests to the backend, by kind, route and status."),
    ("brigade_backend_orders_adopted_total", "Orders that the database had lost, and a kitchen has brought back."),
    ("brigade_backend_orders_given_up_total", "Accepted orders that no kitchen could serve, by failure."),
    ("brigade_backend_orders_moved_total", "Orders moved to another kitchen."),
    ("brigade_backend_outcomes_total", "Outcomes reported by kitchens, by result."),
    ("brigade_backend_polls_failed_total", "Failed polls of kitchens."),
    (
        "brigade_backend_clock_error_seconds",
        "How far the machine's clock is ahead of the kitchens' clocks; 0 if they agree.",
    ),
    ("brigade_backend_recoveries_total", "Times that the database was found to have lost changes."),
    ("brigade_backend_requests_shed_total", "Requests refused because of overload, by kind."),
    ("brigade_backup_interval_seconds", "Configured interval between this replica's backups."),
    ("brigade_backup_last_copy_timestamp_seconds", "Time of the newest copied backup, in seconds since 1970."),
    ("brigade_backup_last_success_timestamp_seconds", "Time of the last successful backup, in seconds since 1970."),
    ("brigade_certificate_expiry_timestamp_seconds", "Time when the certificate expires, in seconds since 1970."),
    ("brigade_http_request_duration_seconds", "Duration of requests to this replica, by kind and route."),
    ("brigade_http_requests_total", "Requests to this replica, by kind, route and status."),
    ("brigade_log_lines_dropped_total", "Log lines that were dropped, because the log was closed, full or not read."),
    ("brigade_task_restarts_total", "Restarts of a task that had panicked or hung, by task."),
    ("brigade_traces_total", "Order traces, by result: sent to the collector, or lost."),
];

static RECORDER: OnceLock<PrometheusHandle> = OnceLock::new();

/// Starts the recorder, if necessary, and returns a function that renders the metrics in the Prometheus text format. Must be called within
/// a Tokio runtime.
pub fn record() -> impl Fn() -> String + Send + Sync + 'static {
    let recorder = RECORDER.get_or_init(|| {
        let builder = PrometheusBuilder::new().set_buckets(&BUCKETS).expect("the buckets are not empty");
        let recorder = builder.build_recorder();
        let handle = recorder.handle();
        // This fails only if a test in the same process has already installed a recorder, which then remains in use.
        let _ = metrics::set_global_recorder(recorder);
        RECORDED.into_iter().for_each(describe);
        let upkeep = handle.clone();
        Task::restartable("metrics", move || drain_samples(upkeep.clone())).spawn();
        handle
    });
    move || {
        metrics::counter!("brigade_log_lines_dropped_total").absolute(count_dropped_lines());
        recorder.render()
    }
}

async fn drain_samples(recorder: PrometheusHandle) {
    loop {
        task::pause(UPKEEP).await;
        recorder.run_upkeep();
    }
}

fn describe((name, help): (&'static str, &'static str)) {
    if name.ends_with("_total") {
        metrics::describe_counter!(name, help);
    } else if name.ends_with("_duration_seconds") {
        metrics::describe_histogram!(name, help);
    } else {
        metrics::describe_gauge!(name, help);
    }
}
