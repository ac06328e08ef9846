//! Tests the replication layer through its public interface. Several replicas run in one process, with real disks and
//! real sockets on the loopback interface.

mod backups;
mod cluster;
mod crash;
mod figures;
mod gate;
mod maintenance;
mod members;
mod refusals;
mod snapshots;
mod support;
mod vacancy;
mod witness;
