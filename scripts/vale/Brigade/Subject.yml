extends: existence
message: "Name the subject instead of '%s'."
level: error
scope: raw
nonword: true
tokens:
  # The exception covers a message in the replicated audit log. That message must not change.
  - '(?i)(?<![a-z])(whoever|whomever|whom|anybody|somebody)(?![a-z])(?! has stored most)'
  - '(?m)(?<=//[/!]? |^|\. )(Who|What) [a-z]+\b(?![^.\n]*\?)'
  - '(?<=fn )(who|what)_'
