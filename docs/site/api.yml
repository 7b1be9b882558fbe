# Public only for the command line, and not promised.
apiRules:
  - exclude:
      uidRegex: ^(Lattice\.Silo\.(Analysis|Divergences|Membership|Security|Page)|OrleansCodeGen)
