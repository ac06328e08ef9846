//! A simulated robot arm that counts overlapping motions. The arm needs time to brake, and it completes each motion even if its client has
//! disconnected.

use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use serde_json::Value;

pub const FORMS: [&str; 3] = ["exec", "lines", "http"];
const BRAKING_TIME: Duration = Duration::from_millis(200);

#[derive(Clone)]
pub struct Arm {
    address: String,
    record: Arc<Mutex<Record>>,
}

#[derive(Clone, Copy)]
pub struct Record {
    moves_until: Instant,
    pub motions: u32,
    pub overlaps: u32,
    pub stops: u32,
}

impl Arm {
    pub fn start() -> Self {
        let record = Arc::new(Mutex::new(Record { moves_until: Instant::now(), motions: 0, overlaps: 0, stops: 0 }));
        let shared = record.clone();
        Self { address: serve_http(move |request, stream| move_arm(&shared, &request, stream)), record }
    }

    pub fn read_record(&self) -> Record {
        *self.record.lock().unwrap()
    }

    pub fn is_moving(&self) -> bool {
        Instant::now() < self.read_record().moves_until
    }

    /// Returns the line of TOML that connects the adapter to this arm. The line belongs in a `[[device]]` table.
    pub fn describe_form(&self, form: &str) -> String {
        let bridge = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/system/robot/bridge.py");
        match form {
            "http" => format!("http = 'http://{}'\n", self.address),
            _ => format!("{form} = 'exec /usr/bin/python3 -S \"{bridge}\" {}'\n", self.address),
        }
    }
}

fn move_arm(record: &Mutex<Record>, request: &Value, mut stream: TcpStream) {
    let (mut record, now) = (record.lock().unwrap(), Instant::now());
    if request["do"] == "stop" || request["do"] == "heat_off" {
        record.stops += 1;
        record.moves_until = record.moves_until.min(now + BRAKING_TIME);
    } else {
        record.motions += 1;
        record.overlaps += u32::from(now < record.moves_until);
        record.moves_until = now + Duration::from_millis(request["ms"].as_u64().unwrap());
    }
    let duration = record.moves_until.saturating_duration_since(now);
    std::thread::spawn(move || {
        std::thread::sleep(duration);
        stream.write_all(b"HTTP/1.1 204 No Content\r\n\r\n")
    });
}

/// Starts an HTTP server, and returns its address. The server passes the body of each POST to `handle`, in order of arrival.
pub fn serve_http(handle: impl Fn(Value, TcpStream) + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            match read_post(&stream) {
                Some(request) => handle(request, stream),
                None => drop(stream.write_all(b"HTTP/1.1 404 Not Found\r\n\r\n")),
            }
        }
    });
    address
}

fn read_post(stream: &TcpStream) -> Option<Value> {
    let mut reader = BufReader::new(stream);
    let head: Vec<String> = (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    head.first()?.strip_prefix("POST")?;
    serde_json::Deserializer::from_reader(reader).into_iter().next()?.ok()
}
