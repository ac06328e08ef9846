//! Matches each recorded request to the order API with its recorded response.

use std::collections::BTreeMap;

use super::{Answer, Ask, History, Step};

/// A call to the order API. The response may be missing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call<'a> {
    /// Line number of the request.
    pub line: usize,
    /// Line number of the response.
    pub answer_line: Option<usize>,
    /// Time of the request.
    pub from_ms: u64,
    /// Time of the response. None if the call may still take effect.
    pub to_ms: Option<u64>,
    /// ID of the target node.
    pub node: u64,
    pub ask: &'a Ask,
    /// Content of the response. None if the history does not contain it.
    pub answer: Option<&'a Answer>,
}

impl Call<'_> {
    /// Returns true if the call's outcome is unknown.
    pub fn is_open(&self) -> bool {
        matches!(self.answer, None | Some(Answer::Unknown { .. }))
    }

    /// Returns true if the call may change an order or the menu.
    pub fn is_write(&self) -> bool {
        !matches!(self.ask, Ask::Show { .. } | Ask::Menu { ask: crate::MenuAsk::Show, .. })
    }

    /// Returns the line numbers of this call.
    pub fn lines(&self) -> Vec<usize> {
        [Some(self.line), self.answer_line].into_iter().flatten().collect()
    }
}

/// Returns all order-related calls, sorted by request time.
pub fn calls(history: &History) -> Vec<Call<'_>> {
    list_all_calls(history).into_iter().filter(|call| !matches!(call.ask, Ask::Menu { .. })).collect()
}

/// Like `calls`, but also includes menu calls.
pub(crate) fn list_all_calls(history: &History) -> Vec<Call<'_>> {
    let mut calls: Vec<Call<'_>> = Vec::new();
    let mut at: BTreeMap<u64, usize> = BTreeMap::new();
    for (line, fact) in history.clients() {
        match &fact.step {
            Step::Invoke { node, ask } => {
                at.insert(fact.call, calls.len());
                let (from_ms, node) = (fact.t_ms, *node);
                calls.push(Call { line, answer_line: None, from_ms, to_ms: None, node, ask, answer: None });
            }
            Step::Return { answer } => {
                let Some(call) = at.get(&fact.call).and_then(|at| calls.get_mut(*at)) else { continue };
                call.answer_line = Some(line);
                call.to_ms = (!matches!(answer, Answer::Unknown { .. })).then_some(fact.t_ms);
                call.answer = Some(answer);
            }
        }
    }
    calls
}
