//! Tests the MQTT broker behaviour that Brigade relies on. Most tests run against both the embedded broker and a real mosquitto.

mod mqtt_v311;

use std::time::Duration;

use brigade_mqtt::broker::testing::AnyBroker;
use brigade_mqtt::{Acks, Client, Error, Event, Message, Options, Publication, Qos, Session};
use brigade_net::loopback::Claim;
use mqtt_v311::V311;

const TIMEOUT: Duration = Duration::from_secs(10);

async fn next_event(client: &mut Client) -> Event {
    let next = tokio::time::timeout(TIMEOUT, client.events.next()).await;
    next.expect("an event arrives within the time limit").expect("the connection is open")
}

async fn connect(options: Options) -> (Client, bool) {
    let subscribes = !options.subscriptions.is_empty();
    let mut client = Client::connect(options).unwrap();
    let Event::Connected { session_present } = next_event(&mut client).await else {
        panic!("the first event must be Connected")
    };
    if subscribes {
        assert!(matches!(next_event(&mut client).await, Event::Subscribed));
    }
    (client, session_present)
}

async fn next_message(client: &mut Client) -> Message {
    match next_event(client).await {
        Event::Message(message) => message,
        other => panic!("expected a message, got {other:?}"),
    }
}

async fn wait_for_end(client: &mut Client) -> Error {
    loop {
        if let Event::Ended(why) = next_event(client).await {
            return why;
        }
    }
}

fn publication(topic: &str, payload: &str) -> Publication {
    Publication::new(topic, payload.as_bytes().to_vec(), Qos::AtLeastOnce)
}

fn subscriber(broker: &AnyBroker, id: &str, filter: &str) -> Options {
    let mut options = Options::new(broker.url(), id);
    options.subscriptions = vec![(filter.to_owned(), Qos::AtLeastOnce)];
    options
}

/// Runs a test against each broker.
async fn for_each_broker(test: impl AsyncFn(&AnyBroker)) {
    for broker in AnyBroker::all() {
        println!("broker: {}", broker.name());
        test(&broker).await;
    }
}

#[tokio::test]
async fn qos_1_message_is_delivered_and_acknowledged() {
    for_each_broker(async |broker| {
        let (mut reader, _) = connect(subscriber(broker, "reader", "t/+")).await;
        let (writer, _) = connect(Options::new(broker.url(), "writer")).await;
        assert!(writer.publisher.is_connected());
        writer.publisher.publish_acknowledged(publication("t/a", "1")).await.unwrap();
        let got = next_message(&mut reader).await;
        assert_eq!((got.topic(), &got.payload()[..], got.is_retained()), ("t/a", &b"1"[..], false));
        assert!(got.wants_ack());
    })
    .await;
}

#[tokio::test]
async fn probe_is_answered_and_changes_no_subscription() {
    for_each_broker(async |broker| {
        let (mut client, _) = connect(subscriber(broker, "prober", "probed")).await;
        let before = client.publisher.count_received();
        client.publisher.probe_broker("probed").unwrap();
        let answered = async {
            while client.publisher.count_received() == before {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(30), answered).await.expect("the broker answers");
        for payload in ["first", "second"] {
            client.publisher.publish(publication("probed", payload)).unwrap();
            assert_eq!(next_message(&mut client).await.payload(), payload.as_bytes());
        }
    })
    .await;
}

#[tokio::test]
async fn messages_from_one_client_arrive_in_order() {
    for_each_broker(async |broker| {
        let (mut reader, _) = connect(subscriber(broker, "reader", "n")).await;
        let (writer, _) = connect(Options::new(broker.url(), "writer")).await;
        for n in 0..500 {
            writer.publisher.publish_when_room(publication("n", &n.to_string())).await.unwrap();
        }
        for n in 0..500 {
            assert_eq!(next_message(&mut reader).await.payload(), n.to_string().as_bytes());
        }
    })
    .await;
}

#[tokio::test]
async fn retained_messages_reach_new_subscribers() {
    for_each_broker(async |broker| {
        let (writer, _) = connect(Options::new(broker.url(), "writer")).await;
        for n in 0..200 {
            writer.publisher.publish_when_room(publication(&format!("r/{n}"), "x").retained(true)).await.unwrap();
        }
        writer.publisher.publish_acknowledged(publication("r/0", "").retained(true)).await.unwrap();
        let (mut reader, _) = connect(subscriber(broker, "reader", "r/+")).await;
        let mut topics = std::collections::BTreeSet::new();
        for _ in 1..200 {
            let got = next_message(&mut reader).await;
            assert!(got.is_retained());
            topics.insert(got.topic().to_owned());
        }
        assert_eq!(topics.len(), 199);
        assert!(!topics.contains("r/0"), "an empty payload deletes the retained message");
        writer.publisher.publish_acknowledged(publication("r/1", "live").retained(true)).await.unwrap();
        assert!(
            !next_message(&mut reader).await.is_retained(),
            "existing subscribers receive the message without the retain flag"
        );
    })
    .await;
}

#[tokio::test]
async fn will_is_published_only_on_connection_loss() {
    for_each_broker(async |broker| {
        let (mut reader, _) = connect(subscriber(broker, "reader", "will/+")).await;
        let with_will = |id: &str| {
            let mut options = Options::new(broker.url(), id);
            options.will = Some(publication(&format!("will/{id}"), "lost").retained(true));
            options
        };
        let (polite, _) = connect(with_will("polite")).await;
        polite.close(TIMEOUT).await;
        let (rude, _) = connect(with_will("rude")).await;
        drop(rude);
        assert_eq!(next_message(&mut reader).await.topic(), "will/rude");
    })
    .await;
}

/// Neither broker of this suite gives a reason for a takeover, so a script plays one that does, as RabbitMQ does.
#[tokio::test]
async fn takeover_is_recognized_by_its_reason_code() {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    const CONNACK: [u8; 5] = [0x20, 3, 0, 0, 0];
    for (reason_code, is_takeover) in [(0x8e, true), (0x8b, false)] {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let options = Options::new(format!("mqtt://{}", listener.local_addr().unwrap()), "same");
        let ((mut client, _), mut broker) = tokio::join!(connect(options), async {
            let (mut stream, _) = listener.accept().await.unwrap();
            stream.read_u8().await.unwrap();
            stream.write_all(&CONNACK).await.unwrap();
            stream
        });
        broker.write_all(&[0xe0, 2, reason_code, 0]).await.unwrap();
        let end = wait_for_end(&mut client).await;
        assert_eq!(end.is_takeover(), is_takeover, "{end}");
    }
}

/// A script announces each limit, in the properties of its CONNACK packet.
#[tokio::test]
async fn broker_is_refused_only_for_limits_that_a_kitchen_exceeds() {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    let cases: [(&[u8], Option<&str>); 7] = [
        (&[0x27, 0, 0, 0xff, 0xff], Some("packets of 65536 bytes instead of 65535")),
        (&[0x27, 0, 1, 0, 0], None),
        (&[0x24, 0], Some("QoS 1")),
        (&[0x25, 0], Some("retained messages")),
        // One message in flight, a keep-alive of 1 s, and no topic aliases.
        (&[0x21, 0, 1], None),
        (&[0x13, 0, 1], None),
        (&[0x22, 0, 0], None),
    ];
    for (property, need) in cases {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let options = Options::new(format!("mqtt://{}", listener.local_addr().unwrap()), "limited");
        let mut client = Client::connect(options).unwrap();
        let (mut stream, _) = listener.accept().await.unwrap();
        stream.read_u8().await.unwrap();
        let length = property.len() as u8;
        stream.write_all(&[&[0x20, length + 3, 0, 0, length], property].concat()).await.unwrap();
        match next_event(&mut client).await {
            Event::Ended(Error::Unfit { need: named }) => assert_eq!(Some(named.as_str()), need),
            event => assert!(need.is_none() && matches!(event, Event::Connected { .. }), "{property:?}: {event:?}"),
        }
    }
}

#[tokio::test]
async fn test_of_path_passes_on_healthy_one() {
    for_each_broker(async |broker| {
        connect(Options { tests_path: true, ..subscriber(broker, "padded", "p/+") }).await;
    })
    .await;
}

#[tokio::test]
async fn duplicate_client_id_disconnects_existing_client() {
    for_each_broker(async |broker| {
        let (mut first, _) = connect(Options::new(broker.url(), "same")).await;
        let (second, _) = connect(Options::new(broker.url(), "same")).await;
        assert!(matches!(wait_for_end(&mut first).await, Error::Ended { .. }));
        assert!(!first.publisher.is_connected());
        assert!(matches!(first.publisher.publish(publication("x", "y")), Err(Error::Ended { .. })));
        second.publisher.publish_acknowledged(publication("x", "y")).await.unwrap();
    })
    .await;
}

#[tokio::test]
async fn offline_session_queues_qos_1_messages_until_expiry() {
    for_each_broker(async |broker| {
        let mut options = subscriber(broker, "sleeper", "s/+");
        options.session = Session::Resume { expiry: Duration::from_secs(60) };
        let (sleeper, session_present) = connect(options.clone()).await;
        assert!(!session_present);
        sleeper.close(TIMEOUT).await;
        let (writer, _) = connect(Options::new(broker.url(), "writer")).await;
        writer
            .publisher
            .publish_acknowledged(publication("s/short", "1").expiring(Duration::from_secs(1)))
            .await
            .unwrap();
        writer.publisher.publish_acknowledged(publication("s/long", "2")).await.unwrap();
        // Sleep until the first message expires, because there is no event to wait for.
        tokio::time::sleep(Duration::from_millis(2_100)).await;
        options.subscriptions.clear();
        let (mut sleeper, session_present) = connect(options).await;
        assert!(session_present);
        assert_eq!(next_message(&mut sleeper).await.topic(), "s/long");
    })
    .await;
}

#[tokio::test]
async fn unacknowledged_message_is_redelivered() {
    for_each_broker(async |broker| {
        let mut options = subscriber(broker, "careful", "c");
        options.session = Session::Resume { expiry: Duration::from_secs(60) };
        options.acks = Acks::Manual;
        let (mut careful, _) = connect(options.clone()).await;
        let (writer, _) = connect(Options::new(broker.url(), "writer")).await;
        writer.publisher.publish_acknowledged(publication("c", "1")).await.unwrap();
        writer.publisher.publish_acknowledged(publication("c", "2")).await.unwrap();
        let first = next_message(&mut careful).await;
        careful.publisher.ack_when_room(&first).await.unwrap();
        next_message(&mut careful).await;
        // The broker processes packets in order, so this round trip ensures that it has seen the acknowledgement above. Otherwise, the next
        // connection could take over the session before the acknowledgement is processed.
        careful.publisher.publish_acknowledged(publication("after-the-ack", "")).await.unwrap();
        careful.close(TIMEOUT).await;
        options.subscriptions.clear();
        let (mut careful, _) = connect(options).await;
        let again = next_message(&mut careful).await;
        assert_eq!((&again.payload()[..], again.is_repeated()), (&b"2"[..], true));
        careful.publisher.ack(&again).unwrap();
    })
    .await;
}

#[tokio::test]
async fn mqtt_3_and_mqtt_5_clients_can_share_port() {
    for_each_broker(async |broker| {
        let (mut new, _) = connect(subscriber(broker, "new", "to-new")).await;
        let mut old = V311::connect(broker.address(), "old", Some(("old/will", b"lost")));
        old.subscribe("to-old");
        old.publish("to-new", b"from old");
        assert_eq!(&next_message(&mut new).await.payload()[..], b"from old");
        let expiring = publication("to-old", "from new").expiring(Duration::from_secs(5));
        new.publisher.publish_acknowledged(expiring).await.unwrap();
        assert_eq!(old.message(), ("to-old".to_owned(), b"from new".to_vec()));
        let (mut watcher, _) = connect(subscriber(broker, "watcher", "old/will")).await;
        drop(old);
        assert_eq!(&next_message(&mut watcher).await.payload()[..], b"lost");
    })
    .await;
}

#[tokio::test]
async fn dropped_client_never_sends_queued_messages() {
    for_each_broker(async |broker| {
        let (mut reader, _) = connect(subscriber(broker, "reader", "q")).await;
        let former = Client::connect(Options::new(broker.url(), "former")).unwrap();
        // The client's task has not run yet, so all these messages are queued.
        for n in 0..100 {
            former.publisher.publish(publication("q", &format!("former {n}"))).unwrap();
        }
        let publisher = former.publisher.clone();
        drop(former);
        let (present, _) = connect(Options::new(broker.url(), "former")).await;
        present.publisher.publish_acknowledged(publication("q", "present")).await.unwrap();
        assert_eq!(&next_message(&mut reader).await.payload()[..], b"present");
        assert!(publisher.publish(publication("q", "too late")).is_err());
    })
    .await;
}

#[tokio::test]
async fn messages_are_refused_if_queue_is_full() {
    let mut options = Options::new("mqtt://127.0.0.1:9", "nobody");
    options.capacity = 4;
    let client = Client::connect(options).unwrap();
    let outcomes: Vec<_> = (0..5).map(|_| client.publisher.publish(publication("t", "x"))).collect();
    assert_eq!(outcomes.last(), Some(&Err(Error::QueueFull)));
}

#[tokio::test]
async fn client_stops_if_broker_is_unreachable() {
    let nobody = Claim::of(1).unwrap();
    let mut client = Client::connect(Options::new(format!("mqtt://{}", nobody.addresses()[0]), "nobody")).unwrap();
    assert!(matches!(wait_for_end(&mut client).await, Error::Ended { .. }));
    assert!(client.events.next().await.is_none());
}

#[tokio::test]
async fn embedded_broker_shutdown_disconnects_clients_and_frees_port() {
    use brigade_mqtt::broker::{self, Broker};
    let broker = Broker::start(broker::Options::loopback()).unwrap();
    let address = broker.address();
    let (mut client, _) = connect(Options::new(broker.url(), "client")).await;
    tokio::task::spawn_blocking(move || broker.stop()).await.unwrap();
    wait_for_end(&mut client).await;
    let again = Broker::start(broker::Options::new(address)).unwrap();
    connect(Options::new(again.url(), "client")).await;
}

#[tokio::test]
async fn embedded_broker_with_storage_keeps_retained_messages() {
    use brigade_mqtt::broker::{self, Broker};
    let directory = tempfile::tempdir().unwrap();
    let options = || broker::Options { storage: Some(directory.path().into()), ..broker::Options::loopback() };
    let broker = Broker::start(options()).unwrap();
    let (writer, _) = connect(Options::new(broker.url(), "writer")).await;
    writer.publisher.publish_acknowledged(publication("kept", "x").retained(true)).await.unwrap();
    writer.close(TIMEOUT).await;
    tokio::task::spawn_blocking(move || broker.stop()).await.unwrap();
    let broker = Broker::start(options()).unwrap();
    let (mut reader, _) = connect(subscriber_at(&broker.url(), "reader", "kept")).await;
    assert!(next_message(&mut reader).await.is_retained());
}

fn subscriber_at(url: &str, id: &str, filter: &str) -> Options {
    let mut options = Options::new(url, id);
    options.subscriptions = vec![(filter.to_owned(), Qos::AtLeastOnce)];
    options
}
