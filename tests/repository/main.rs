//! Tests the files of the repository: the manual, the deployment files and the rules of the architecture.

mod cluster;
mod docs;
mod layers;
mod monitoring;
mod released_data;
mod suites;
