extends: existence
message: "A machine is 'it' and a person is 'they', not '%s'."
level: error
scope: raw
nonword: true
tokens:
  - '\b([Hh]e|[Hh]is|him)\b'
