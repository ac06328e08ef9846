//! Decides which names in a sentence "may contain" applies to. In doubt, an allergen is contained.

use super::terms::Term;

/// Returns for each term whether the dish only may contain it.
pub(super) fn mark_possible(terms: &[Term]) -> Vec<bool> {
    let mut possible = vec![false; terms.len()];
    for at in (0..terms.len()).filter(|at| terms[*at].is_doubt()) {
        let (before, after) = terms.split_at(at);
        let is_lead = |n: &usize| {
            after[*n].is_joining()
                || after[*n] == Term::Sign(':')
                || after[..=*n].ends_with(&[Term::Sign(':'), Term::Sign('\n')])
        };
        let (lead, names) = after.split_at((0..after.len()).take_while(is_lead).count());
        if !names.first().is_some_and(Term::is_name) {
            // "nuts (traces)"
            if let Some(last) = before.iter().rposition(|term| !matches!(term, Term::Sign('(' | '[' | ':' | '–'))) {
                possible[last] = true;
            }
        } else if terms[at] == Term::May || !before.last().is_some_and(Term::is_name) {
            // In "gluten, traces of nuts, milk", the milk may well be an ingredient.
            let is_first = !before.iter().rev().take_while(|term| !ends_sentence(term)).any(Term::is_name);
            let passes_commas = is_first || lead.contains(&Term::May) || lead.contains(&Term::Sign(':'));
            possible[at + lead.len()..][..measure_scope(names, passes_commas)].fill(true);
        }
    }
    possible
}

fn ends_sentence(term: &Term) -> bool {
    matches!(term, Term::Sign('.' | '!' | ';' | '|' | '\n'))
}

/// Returns the number of terms up to the end of the sentence, of the brackets around them, or the next "contains".
fn measure_scope(terms: &[Term], passes_commas: bool) -> usize {
    let mut depth = 0;
    let ends = |term: &Term| {
        depth += i32::from(matches!(term, Term::Sign('(' | '['))) - i32::from(matches!(term, Term::Sign(')' | ']')));
        let is_comma = depth == 0 && matches!(term, Term::Sign(',' | '/' | '•' | '·'));
        depth < 0 || ends_sentence(term) || *term == Term::Contains || (is_comma && !passes_commas)
    };
    terms.iter().position(ends).unwrap_or(terms.len())
}
