//! Tracks the program of each oven that has several.
//!
//! An oven without a changeover takes its program from each bake. Any other oven is told to change, and gets no pizza until the changeover
//! has ended. When in doubt, the kitchen forgets the program, and selects it again.

use serde::{Deserialize, Serialize};

use crate::devices::Devices;
use crate::ids::ProgramId;
use crate::{Device, DeviceId, Kitchen, Millis, Op, Recipe, work};

/// The program that an oven has selected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Program {
    pub name: ProgramId,
    /// Kitchen time at which the changeover ends.
    pub ready_at: Millis,
}

/// Returns the oven's program, and the time until it can bake with it. A changeover counts only from the oven's confirmation.
pub(crate) fn find_program<'k>(kitchen: &'k Kitchen, oven: &'k Device) -> Option<(&'k ProgramId, Millis)> {
    if let Some(program) = &oven.program {
        return Some((&program.name, program.ready_at.saturating_sub(kitchen.now())));
    }
    let changeover_ms = Some(oven.facts.layout.changeover_ms).filter(|ms| *ms > 0)?;
    kitchen.outbox.values().find_map(|instruction| match &instruction.op {
        Op::SetProgram(name) if instruction.device == oven.id => Some((name, changeover_ms)),
        _ => None,
    })
}

/// Returns true if a changeover lies between now and a bake of this recipe. The oven's present temperature then says nothing.
pub(super) fn needs_changeover(kitchen: &Kitchen, oven: &Device, recipe: &Recipe) -> bool {
    let is_ready = |(name, left_ms): (&ProgramId, Millis)| name.as_str() == recipe.oven_program && left_ms == 0;
    oven.facts.layout.changeover_ms > 0 && !find_program(kitchen, oven).is_some_and(is_ready)
}

pub(crate) fn begin_changeover(kitchen: &mut Kitchen, oven: &DeviceId, name: ProgramId) {
    kitchen.devices.forget_program(oven);
    work::instruct(kitchen, oven, Op::SetProgram(name), kitchen.settings().start_within_ms);
}

/// Records that an oven has accepted a program, or is about to bake with it.
pub(crate) fn record_program(kitchen: &mut Kitchen, id: &DeviceId, name: &str) {
    let is_news = |oven: &&Device| {
        oven.facts.layout.has_several_programs()
            && oven.program.as_ref().is_none_or(|known| known.name.as_str() != name)
    };
    let Some(oven) = kitchen.devices.get(id).filter(is_news) else { return };
    let ready_at = kitchen.now() + oven.facts.layout.changeover_ms;
    kitchen.devices.get_mut(id).expect("it was looked up above").program =
        name.parse().ok().map(|name| Program { name, ready_at });
}

impl Devices {
    pub(crate) fn forget_program(&mut self, id: &DeviceId) {
        if self.get(id).is_some_and(|oven| oven.program.is_some()) {
            self.get_mut(id).expect("it was looked up above").program = None;
        }
    }
}
