//! The routes behind the demo's stage. They answer without asking a node, so the stage stays live while the kitchen is down.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde_json::{Value, json};
use tokio::time::Instant;

use brigade_host::clock::boottime_ms;
use brigade_protocol::DeviceId;

use super::control::{Kind, Problem, report_failure};
use super::kitchen::Kitchen;
use super::nodes::{self, NodeFault};
use super::robots::{self, RobotFault};
use crate::local::cook::Cook;

pub(super) fn build_routes() -> Router<Arc<Kitchen>> {
    Router::new()
        .route("/demo/stage", get(show_stage))
        .route("/demo/nodes/{node}/restore", post(restore_node))
        .route("/demo/nodes/{node}/{fault}", post(strike_node))
        .route("/demo/robots/{robot}/{fault}", post(strike_robot))
        .route("/demo/power-cut", post(cut_power))
}

async fn show_stage(State(kitchen): State<Arc<Kitchen>>) -> Json<Value> {
    let kills = kitchen.kills.lock().await.len();
    let describe_node = |id: &u64| {
        let outage = kitchen.outages.lock().get(id).copied();
        let back_in_ms = outage.map(|it| it.ends_at.saturating_duration_since(Instant::now()).as_millis());
        json!({ "id": id, "fault": outage.map(|it| it.fault), "back_in_ms": back_in_ms })
    };
    let nodes: Vec<Value> = kitchen.nodes.iter().map(describe_node).collect();
    let (robots, tally) = (kitchen.robots.lock().faults.clone(), kitchen.counted.lock().clone());
    let score = kitchen.score.lock();
    Json(json!({
        "speed": kitchen.speed,
        "nodes": nodes,
        "can_cut": !kitchen.relays.is_empty(),
        "robots": robots,
        "leaders_killed": kills,
        "pizzas_made": score.count_made(),
        "tally": tally,
        "longest_pause_ms": score.longest_pause_ms,
        "standstill_ms": score.measure_standstill(boottime_ms()),
        "failovers": score.takeovers,
    }))
}

async fn strike_node(
    State(kitchen): State<Arc<Kitchen>>,
    Path((node, fault)): Path<(u64, NodeFault)>,
) -> Result<Json<Value>, Problem> {
    check_node(&kitchen, node)?;
    if fault == NodeFault::Cut && kitchen.relays.is_empty() {
        return Err(Problem::new(Kind::NotOffered, "a demo with --exit or --kitchens can't cut a node off"));
    }
    match nodes::strike(&kitchen, node, fault).await.map_err(report_failure)? {
        true => Ok(Json(json!({ "node": node }))),
        false => Err(Problem::new(Kind::NotRecovered, format!("node {node} is not back yet"))),
    }
}

async fn restore_node(State(kitchen): State<Arc<Kitchen>>, Path(node): Path<u64>) -> Result<Json<Value>, Problem> {
    check_node(&kitchen, node)?;
    nodes::bring_back(&kitchen, node).await.map_err(report_failure)?;
    Ok(Json(json!({ "node": node })))
}

async fn cut_power(State(kitchen): State<Arc<Kitchen>>) -> Result<Json<Value>, Problem> {
    match super::power::cut_power(&kitchen).await.map_err(report_failure)? {
        true => Ok(Json(json!({ "nodes": kitchen.nodes }))),
        false => Err(Problem::new(Kind::NotRecovered, "a node or a robot is not back yet")),
    }
}

fn check_node(kitchen: &Kitchen, node: u64) -> Result<(), Problem> {
    let is_known = kitchen.nodes.contains(&node);
    is_known.then_some(()).ok_or_else(|| Problem::new(Kind::NotOffered, format!("the demo has no node {node}")))
}

async fn strike_robot(
    State(kitchen): State<Arc<Kitchen>>,
    Path((robot, fault)): Path<(DeviceId, RobotFault)>,
) -> Result<Json<Value>, Problem> {
    if !kitchen.robots.lock().faults.contains_key(&robot) {
        return Err(Problem::new(Kind::NotOffered, format!("the demo simulates no robot {robot}")));
    }
    // A robot that was only unplugged needs no person.
    let cook = (fault == RobotFault::Jam).then(Cook::default);
    match robots::strike(&kitchen, &robot, fault, cook).await.map_err(report_failure)? {
        true => Ok(Json(json!({ "device": robot }))),
        false => Err(Problem::new(Kind::NotRecovered, format!("{robot} is not back yet"))),
    }
}
