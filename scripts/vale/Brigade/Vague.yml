extends: existence
message: "Name the value and its unit instead of '%s'."
level: error
scope: raw
nonword: true
tokens:
  - '(?i)(?<![a-z])(so[ _]many|so[ _]long[ _]as|as[ _]told|from[ _]here[ _]on|until[ _]when)(?![a-z])'
