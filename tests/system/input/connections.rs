//! Tests that one client can't use up the embedded broker's connections.

use std::io::{Read, Write};
use std::net::TcpStream;

use brigade_mqtt::broker::password;
use brigade_mqtt::broker::{Access, Broker, Options};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use crate::input::process::PATIENCE;

fn connect(broker: &Broker) -> TcpStream {
    let stream = TcpStream::connect(broker.address()).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream
}

/// Logs in with MQTT 3.1.1. Returns None if the broker has closed the connection.
fn log_in(mut stream: TcpStream, user: &str) -> Option<TcpStream> {
    let text = |text: &str| [&[0, text.len() as u8], text.as_bytes()].concat();
    let body = [text("MQTT"), vec![4, 0b1100_0010, 0, 0], text(user), text(user), text("key")].concat();
    stream.write_all(&[vec![0x10, body.len() as u8], body].concat()).ok()?;
    let mut response = [0; 4];
    stream.read_exact(&mut response).ok()?;
    assert_eq!(response, [0x20, 2, 0, 0], "CONNACK: accepted");
    Some(stream)
}

#[test]
fn full_broker_evicts_unauthenticated_connections_and_keeps_serving_devices() {
    let maximum = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum }).unwrap();
    let dir = tempfile::tempdir().unwrap();
    let access = Access { password_file: dir.path().join("passwd"), acl_file: dir.path().join("acl") };
    std::fs::write(&access.password_file, format!("old:{0}\nnew:{0}\n", password::hash("key", b"twelve bytes", 101)))
        .unwrap();
    std::fs::write(&access.acl_file, "pattern write %u\n").unwrap();
    let broker = Broker::start(Options { access: Some(access), ..Options::loopback() }).unwrap();

    let mut old = log_in(connect(&broker), "old").unwrap();
    let mut silent: Vec<TcpStream> = (0..2_100).map(|_| connect(&broker)).collect();
    assert!(log_in(connect(&broker), "new").is_some());
    assert!(log_in(silent.remove(0), "new").is_none(), "the oldest idle connection must have been evicted");
    old.write_all(&[0xc0, 0]).unwrap();
    let mut response = [0; 2];
    old.read_exact(&mut response).expect("the device is still connected");
    assert_eq!(response, [0xd0, 0], "PINGRESP");
}
