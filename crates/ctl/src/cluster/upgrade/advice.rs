//! Tells an operator which node to upgrade next, and whether it may be restarted now. Followers go first, so that leadership changes once.

use brigade_api::kitchen::cluster::{ClusterView, MemberView};
use brigade_api::kitchen::upgrade::describe_old_release;
use brigade_kitchen::Rules;

/// A member that lacks more log entries than this has not caught up.
const LAG_MAX: u64 = 100;

/// Returns the advice. `own` is the release of `ctl` itself, which is newer than the nodes' once the package has been installed.
pub(crate) fn advise(cluster: &ClusterView, own: &str) -> String {
    let find_old_release = || cluster.members.iter().find_map(|member| explain_old_release(cluster, member));
    // A new kitchen has no rules until its first entry.
    if let Some(why) = warn_of_stop(cluster).filter(|_| cluster.version != own).or_else(find_old_release) {
        return why;
    }
    if Some(cluster.seen_by) != cluster.leader {
        return "unknown: only the leader knows whether a restart is safe".to_owned();
    }
    let releases = cluster.members.iter().filter_map(|member| member.version.as_deref());
    let newest = releases.chain([own]).max_by_key(|release| parse_release(release)).unwrap_or(own);
    let is_outdated = |member: &&MemberView| member.version.as_deref().map(parse_release) < Some(parse_release(newest));
    let rank = |member: &&MemberView| (Some(member.node) == cluster.leader, member.node);
    match (cluster.members.iter().filter(is_outdated).min_by_key(rank), cluster.members.iter().min_by_key(rank)) {
        (Some(next), _) => format!("to {newest}: node {} is next, at {}. {}", next.node, next.peer, judge(cluster)),
        (None, Some(first)) => {
            format!("all nodes run {newest}. For a newer release, begin with node {}. {}", first.node, judge(cluster))
        }
        (None, None) => "unknown: this replica knows no members".to_owned(),
    }
}

/// Returns a warning if this release can't cook beside the kitchen's present one.
pub(super) fn warn_of_stop(cluster: &ClusterView) -> Option<String> {
    (Rules(cluster.rules) < Rules::OLDEST).then(|| {
        format!(
            "The kitchen must stop for this upgrade, because its rules version {} is too old. Don't restart the nodes one by one. \
             Finish the upgrade to the previous release first, or follow docs/operate/upgrades.md#skip-a-release",
            cluster.rules
        )
    })
}

/// Returns the cure if the other nodes refuse the member for its age.
pub(crate) fn explain_old_release(cluster: &ClusterView, member: &MemberView) -> Option<String> {
    let rules = member.rules.filter(|rules| Rules(*rules) < Rules::OLDEST && Rules(cluster.rules) >= Rules::OLDEST)?;
    Some(describe_old_release(member.node, member.version.as_deref(), rules))
}

pub(super) fn parse_release(release: &str) -> Vec<u64> {
    release.split(['.', '-']).map_while(|part| part.parse().ok()).collect()
}

fn judge(cluster: &ClusterView) -> String {
    let voters = cluster.members.iter().filter(|member| member.role != "learner").count();
    let behind = cluster.members.iter().find(|member| member.lag.is_none_or(|lag| lag > LAG_MAX));
    match (cluster.tolerates, behind) {
        _ if voters < 3 => "With fewer than three nodes, a restart stops the kitchen for a few seconds".to_owned(),
        (_, Some(member)) => format!("Wait: node {} has not caught up", member.node),
        (Some(1..), None) => "It is safe to restart it now".to_owned(),
        (Some(0) | None, None) => "Wait: another node is down or in maintenance".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cluster(releases: [Option<&str>; 3]) -> ClusterView {
        let member = |(node, release): (u64, Option<&str>)| MemberView {
            node,
            role: "follower".to_owned(),
            sideline: None,
            api: None,
            peer: format!("box{node}:7300"),
            rules: None,
            version: release.map(str::to_owned),
            stored: None,
            lag: Some(0),
        };
        let members = (1..).zip(releases).map(member).collect();
        ClusterView {
            rules: Rules::OLDEST.0,
            seen_by: 1,
            leader: Some(1),
            tolerates: Some(1),
            members,
            ..ClusterView::default()
        }
    }

    #[test]
    fn followers_come_before_the_leader() {
        let (old, new) = (Some("0.9.0"), Some("0.10.0"));
        let next = |releases| advise(&cluster(releases), "0.9.0");
        assert_eq!(next([old, new, None]), "to 0.10.0: node 3 is next, at box3:7300. It is safe to restart it now");
        assert!(next([old, new, new]).starts_with("to 0.10.0: node 1 is next"));
        assert!(next([new, new, new]).starts_with("all nodes run 0.10.0. For a newer release, begin with node 2."));
        assert!(advise(&cluster([old; 3]), "0.10.0").starts_with("to 0.10.0: node 2 is next"));
    }

    #[test]
    fn refused_node_is_too_old_and_not_behind() {
        let mut view = cluster([Some("0.7.0"), Some("0.7.0"), Some("0.5.0")]);
        view.members[2].rules = Some(Rules::OLDEST.0 - 1);
        view.members[2].lag = None;
        for seen_by in [1, 2] {
            let advice = advise(&ClusterView { seen_by, ..view.clone() }, "0.7.0");
            assert!(advice.starts_with("node 3 runs release 0.5.0") && advice.contains("too old: install"), "{advice}");
        }
    }

    #[test]
    fn kitchen_that_skips_a_release_is_not_restarted_node_by_node() {
        let view = ClusterView { rules: Rules::OLDEST.0 - 1, ..cluster([Some("0.5.0"); 3]) };
        assert!(advise(&view, "0.7.0").starts_with("The kitchen must stop"));
    }

    #[test]
    fn restart_is_unsafe_while_a_node_is_down_or_behind() {
        let mut view = ClusterView { tolerates: Some(0), ..cluster([None; 3]) };
        assert!(advise(&view, "0.3.0").ends_with("Wait: another node is down or in maintenance"));
        view.members[2].lag = Some(LAG_MAX + 1);
        assert!(advise(&view, "0.3.0").ends_with("Wait: node 3 has not caught up"));
    }
}
