extends: existence
message: "Write 'invalid' or 'not a' instead of '%s'."
level: error
scope: raw
nonword: true
tokens:
  - '(?i)\b(that|this|it|these|they) (is|are) no (?!longer|more|faster|later)[a-z]+'
