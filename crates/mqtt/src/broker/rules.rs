//! Parses and checks publish and subscribe permissions. Supports the subset of mosquitto's ACL format that `brigade ctl devices enrol`
//! writes.
//!
//! The supported lines are `user NAME`, `topic [read|write|readwrite] TOPIC` for the user above it, and `pattern …`, in which `%u` stands
//! for the user's name. Any other line is an error, because an ignored rule could have been meant to deny access. Everything that is not
//! explicitly allowed is forbidden.

/// A parsed ACL file.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Rules {
    rules: Vec<Rule>,
}

#[derive(Debug, PartialEq, Eq)]
struct Rule {
    /// User that the rule applies to. If None, it applies to all users, and `%u` in the topic stands for the user's name.
    user: Option<String>,
    reads: bool,
    writes: bool,
    topic: String,
}

impl Rules {
    /// Parses a rules file. Error messages start with the line number.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let mut rules = Vec::new();
        let mut user = None;
        for (n, line) in text.lines().enumerate().map(|(n, line)| (n + 1, line.trim())) {
            let wrong = |why: &str| Err(format!("line {n}: {why}"));
            let (word, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
            let rest = rest.trim();
            match (word, rest) {
                ("", _) => {}
                (word, _) if word.starts_with('#') => {}
                (_, "") => return wrong("the value is missing"),
                ("user", name) => user = Some(name.to_owned()),
                ("topic", _) if user.is_none() => {
                    return wrong(
                        "a topic line needs a user line before it, because anonymous clients are not allowed",
                    );
                }
                ("topic", rest) if rest.contains("%u") => return wrong("%u works only in pattern lines"),
                ("topic", rest) => rules.push(rule(user.clone(), rest).map_err(|why| format!("line {n}: {why}"))?),
                ("pattern", rest) => rules.push(rule(None, rest).map_err(|why| format!("line {n}: {why}"))?),
                _ => return wrong("expected user, topic or pattern"),
            }
        }
        Ok(Self { rules })
    }

    /// Returns true if this user is allowed to publish to this topic.
    pub(crate) fn may_write(&self, user: &str, topic: &str) -> bool {
        self.of(user).any(|rule| rule.writes && covers(&rule.topic_of(user), topic))
    }

    /// Returns true if the user may subscribe to `filter`. This requires read access to every topic that the filter matches. The broker
    /// checks this when a client subscribes, not for each message.
    pub(crate) fn may_read(&self, user: &str, filter: &str) -> bool {
        self.of(user).any(|rule| rule.reads && covers(&rule.topic_of(user), filter))
    }

    /// Returns true if `other` has different rules for this user.
    pub(crate) fn differ_for(&self, user: &str, other: &Self) -> bool {
        self.of(user).ne(other.of(user))
    }

    fn of(&self, user: &str) -> impl Iterator<Item = &Rule> {
        self.rules.iter().filter(move |rule| rule.user.as_deref().is_none_or(|name| name == user))
    }
}

impl Rule {
    fn topic_of(&self, user: &str) -> String {
        match self.user {
            Some(_) => self.topic.clone(),
            None => self.topic.replace("%u", user),
        }
    }
}

/// Parses `[read|write|readwrite] TOPIC`.
fn rule(user: Option<String>, text: &str) -> Result<Rule, String> {
    let (word, rest) = text.split_once(char::is_whitespace).unwrap_or(("", text));
    let (reads, writes, topic) = match word {
        "read" => (true, false, rest),
        "write" => (false, true, rest),
        "readwrite" => (true, true, rest),
        "" => (true, true, text),
        other => return Err(format!("{other:?} is not read, write or readwrite")),
    };
    let topic = topic.trim().to_owned();
    if topic.contains("%c") {
        return Err("%c is not supported, because clients choose their own client IDs".to_owned());
    }
    Ok(Rule { user, reads, writes, topic })
}

/// Returns true if the filter `outer` matches everything that `inner` (a topic or a filter) matches.
fn covers(outer: &str, inner: &str) -> bool {
    // According to the MQTT standard, a wildcard at the beginning does not match topics that begin with `$`.
    if inner.starts_with('$') && outer.starts_with(['+', '#']) {
        return false;
    }
    let (mut outer, mut inner) = (outer.split('/'), inner.split('/'));
    loop {
        match (outer.next(), inner.next()) {
            (Some("#"), _) | (None, None) => return true,
            (Some("+"), Some(level)) if level != "#" => {}
            (Some(one), Some(other)) if one == other && one != "+" => {}
            _ => return false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const EXAMPLE: &str = include_str!("../../../../cluster/mosquitto.acl");

    fn topic(rest: &str) -> String {
        format!("brigade/v1/main-street/{rest}")
    }

    #[test]
    fn device_is_restricted_to_its_own_topics() {
        let rules = Rules::parse(EXAMPLE).unwrap();
        for leaf in ["conn", "facts", "state", "hb", "obs"] {
            assert!(rules.may_write("robot1", &topic(&format!("robot1/{leaf}"))), "{leaf}");
            assert!(!rules.may_write("robot1", &topic(&format!("robot2/{leaf}"))), "{leaf}");
            assert!(!rules.may_read("robot1", &topic(&format!("robot1/{leaf}"))), "{leaf}");
        }
        for read in ["robot1/lease", "robot1/cmd", "all/cmd", "ctl/leader"] {
            assert!(rules.may_read("robot1", &topic(read)) && !rules.may_write("robot1", &topic(read)), "{read}");
        }
        for foreign in ["robot2/cmd", "robot10/cmd", "+/cmd", "#", "robot1/#", "robot1/+", "all/+"] {
            assert!(!rules.may_read("robot1", &topic(foreign)), "{foreign}");
        }
        for foreign in
            ["#", "+/+/+/+/+", "$SYS/#", "$share/g/brigade/v1/main-street/robot1/cmd", "brigade/v1/other/robot1/cmd"]
        {
            assert!(!rules.may_read("robot1", foreign), "{foreign}");
        }
    }

    #[test]
    fn only_controllers_are_allowed_to_publish_commands() {
        let rules = Rules::parse(EXAMPLE).unwrap();
        for leaf in ["cmd", "lease"] {
            assert!(rules.may_write("controller@1", &topic(&format!("robot1/{leaf}"))));
            assert!(!rules.may_write("robot1", &topic(&format!("robot1/{leaf}"))));
        }
        assert!(
            rules.may_write("controller@1", &topic("all/cmd")) && rules.may_write("controller@1", &topic("ctl/leader"))
        );
        assert!(
            rules.may_read("controller@1", &topic("+/facts")) && rules.may_read("controller@1", &topic("robot1/facts"))
        );
        assert!(!rules.may_read("controller@1", &topic("+/cmd")) && !rules.may_read("controller@1", &topic("+/#")));
    }

    #[test]
    fn filter_covers_only_equal_or_narrower_filters() {
        for (outer, inner) in
            [("a/#", "a"), ("a/#", "a/b/#"), ("a/+", "a/b"), ("a/+", "a/+"), ("#", "a/+"), ("a/+/c", "a/b/c")]
        {
            assert!(covers(outer, inner), "{outer} {inner}");
        }
        for (outer, inner) in [
            ("a/+", "a/#"),
            ("a/+", "a"),
            ("a/+", "a/b/c"),
            ("a/b", "a/+"),
            ("a", "a/b"),
            ("#", "$SYS/x"),
            ("+/x", "$SYS/x"),
        ] {
            assert!(!covers(outer, inner), "{outer} {inner}");
        }
    }

    #[test]
    fn parse_error_contains_line_number() {
        for (text, why) in [
            ("# fine\n\ntopic read a", "line 3: a topic line needs a user line"),
            ("user u\ntopic deny a", "line 2: \"deny\""),
            ("pattern read a/%c", "line 1: %c"),
            ("user u\ntopic read a/%u", "line 2: %u"),
            ("users u", "line 1: expected user, topic or pattern"),
            ("user", "line 1: the value is missing"),
        ] {
            let error = Rules::parse(text).unwrap_err();
            assert!(error.starts_with(why), "{error}");
        }
        assert!(Rules::parse("user u\ntopic a b/c").unwrap_err().contains("not read, write"));
        assert!(Rules::parse("user u\ntopic a/b").unwrap().may_write("u", "a/b"));
    }
}
