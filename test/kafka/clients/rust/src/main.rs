//! rdkafka as ../../README.md asks: create, produce, read and consume.

use std::collections::BTreeMap;
use std::env::args;
use std::io::{Result as InputResult, stdin};
use std::process::exit;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_executor::block_on;
use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::KafkaError::MessageConsumption;
use rdkafka::error::RDKafkaErrorCode::{AllBrokersDown, BrokerTransportFailure};
use rdkafka::message::{BorrowedMessage, DeliveryResult, Header, Headers, Message, OwnedHeaders};
use rdkafka::producer::{BaseRecord, Producer, ProducerContext, ThreadedProducer};
use rdkafka::{ClientConfig, ClientContext, Offset, TopicPartitionList};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
struct Record {
    key: Option<String>,
    value: Option<String>,
    headers: BTreeMap<String, String>,
    timestamp: i64,
}

#[derive(Serialize)]
struct Stored {
    partition: i32,
    offset: i64,
    #[serde(flatten)]
    record: Record,
}

/// Prints the line of each acknowledged record.
struct Acknowledge;

impl ClientContext for Acknowledge {}

impl ProducerContext for Acknowledge {
    type DeliveryOpaque = Box<String>;

    fn delivery(&self, result: &DeliveryResult<'_>, line: Box<String>) {
        if let Err((error, _)) = result {
            eprintln!("{error}");
            exit(1);
        }
        println!("{line}");
    }
}

fn main() {
    let words: Vec<String> = args().collect();
    let (bootstrap, topic, first) = (&words[2], &words[3], &words[4]);
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", bootstrap);
    match words[1].as_str() {
        "create" => create(&config, topic, first.parse().expect("a number")),
        "produce" => produce(&mut config, topic, first),
        "read" => read(&mut config, topic, first.parse().expect("a time")),
        "consume" => consume(&mut config, topic, first, &words[5]),
        other => panic!("no such command: {other}"),
    }
}

fn create(config: &ClientConfig, topic: &str, partitions: i32) {
    let admin: AdminClient<DefaultClientContext> = config.create().expect("an admin client");
    let created = NewTopic::new(topic, partitions, TopicReplication::Fixed(-1));
    let answers = block_on(admin.create_topics([&created], &AdminOptions::new()));
    answers.expect("an answer")[0].as_ref().expect("a topic");
}

fn produce(config: &mut ClientConfig, topic: &str, codec: &str) {
    // murmur2 places keys as Kafka's Java client does; the default does not.
    config.set("enable.idempotence", "true").set("compression.type", codec);
    config.set("partitioner", "murmur2_random");
    let producer: ThreadedProducer<Acknowledge> =
        config.create_with_context(Acknowledge).expect("a producer");
    for line in stdin().lines().map(InputResult::unwrap) {
        let record: Record = serde_json::from_str(&line).expect("a record");
        let mut headers = OwnedHeaders::new();
        for (key, value) in &record.headers {
            headers = headers.insert(Header { key, value: Some(value) });
        }
        let mut message = BaseRecord::with_opaque_to(topic, Box::new(line))
            .headers(headers)
            .timestamp(record.timestamp);
        message.key = record.key.as_ref();
        message.payload = record.value.as_ref();
        if let Err((error, _)) = producer.send(message) {
            panic!("{error}");
        }
    }
    producer.flush(Duration::from_secs(60)).expect("everything acknowledged");
}

fn read(config: &mut ClientConfig, topic: &str, since_ms: i64) {
    let consumer: BaseConsumer = config.set("group.id", "reader").create().expect("a consumer");
    let wait = Duration::from_secs(30);
    let metadata = consumer.fetch_metadata(Some(topic), wait).expect("metadata");
    let mut times = TopicPartitionList::new();
    for partition in metadata.topics()[0].partitions() {
        times.add_partition_offset(topic, partition.id(), Offset::Offset(since_ms)).expect("a time");
    }
    let places = consumer.offsets_for_times(times, wait).expect("offsets");
    consumer.assign(&places).expect("an assignment");
    show_until_stopped(&consumer);
}

fn consume(config: &mut ClientConfig, topic: &str, group: &str, session_timeout_ms: &str) {
    config.set("group.id", group).set("auto.offset.reset", "earliest");
    config.set("session.timeout.ms", session_timeout_ms);
    let consumer: BaseConsumer = config.create().expect("a consumer");
    consumer.subscribe(&[topic]).expect("a subscription");
    show_until_stopped(&consumer);
}

/// Dropping the consumer after it commits and leaves the group.
fn show_until_stopped(consumer: &BaseConsumer) {
    let is_stopped = Arc::new(AtomicBool::new(false));
    signal_hook::flag::register(signal_hook::consts::SIGTERM, is_stopped.clone()).expect("a handler");
    while !is_stopped.load(Ordering::Relaxed) {
        match consumer.poll(Duration::from_millis(100)) {
            // The client reports a lost connection, and connects again by itself.
            None | Some(Err(MessageConsumption(BrokerTransportFailure | AllBrokersDown))) => {}
            Some(message) => show(&message.expect("a message")),
        }
    }
}

fn show(message: &BorrowedMessage<'_>) {
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).expect("UTF-8");
    let headers = message.headers().into_iter().flat_map(|headers| headers.iter());
    let record = Record {
        key: message.key().map(text),
        value: message.payload().map(text),
        headers: headers
            .map(|header| (header.key.to_string(), text(header.value.unwrap_or_default())))
            .collect(),
        timestamp: message.timestamp().to_millis().expect("a timestamp"),
    };
    let stored = Stored { partition: message.partition(), offset: message.offset(), record };
    println!("{}", serde_json::to_string(&stored).expect("JSON"));
}
