//! Decides whether another node should take charge, although this one is running. The detectors report, and `succession` decides.

pub(super) mod impairment;
pub(super) mod promptness;
pub(super) mod stages;
pub(super) mod succession;
