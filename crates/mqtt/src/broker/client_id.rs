//! Binds client IDs to users. A broker disconnects a client when another one connects with the same ID, so a user must never be able to
//! connect with another user's ID. This module is called from `access_control`.
//!
//! Kitchen and device names may contain dots and dashes, so matching a prefix or suffix of a client ID is not enough. The access rules
//! determine which kitchen a user belongs to.

use super::access::AccessFiles;

/// Returns true if `user` may connect with `client_id`. Each user may use `USER` and `USER:ANYTHING`, as well as the IDs that the
/// device protocol defines.
pub(super) fn belongs_to(files: &AccessFiles, client_id: &str, user: &str) -> bool {
    if let Some(device) = find_device(files, client_id) {
        return device == user;
    }
    if files.hashes.keys().any(|known| is_node_of(files, client_id, known)) {
        return is_node_of(files, client_id, user);
    }
    // Splitting at the colon is safe, because the password file format does not allow colons in user names.
    client_id.split(':').next() == Some(user)
}

/// Returns the enrolled device for a client ID of the form `KITCHEN.DEVICE`.
fn find_device<'a>(files: &AccessFiles, client_id: &'a str) -> Option<&'a str> {
    client_id.match_indices('.').find_map(|(at, _)| {
        let (kitchen, device) = (&client_id[..at], &client_id[at + 1..]);
        let topic = format!("brigade/v1/{kitchen}/{device}/conn");
        (files.hashes.contains_key(device) && files.rules.may_write(device, &topic)).then_some(device)
    })
}

/// Returns true if the client ID has the form `brigade-KITCHEN-NODE`, and `user` is either that node's own account or the account shared by
/// all nodes.
fn is_node_of(files: &AccessFiles, client_id: &str, user: &str) -> bool {
    let parts = client_id.strip_prefix("brigade-").and_then(|rest| rest.rsplit_once('-'));
    parts.is_some_and(|(kitchen, node)| {
        user.strip_prefix("controller@").is_none_or(|own| own == node)
            && files.rules.may_write(user, &format!("brigade/v1/{kitchen}/ctl/leader"))
    })
}
