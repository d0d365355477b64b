# What the .NET reference leaves out: the members that every record or exception has.
apiRules:
- exclude:
    uidRegex: \.(Equals|GetHashCode|op_Equality|op_Inequality|EqualityContract|PrintMembers|Deconstruct)(\(|$)
    type: Member
- exclude:
    uidRegex: \.ToString$
    hasAttribute:
      uid: System.Runtime.CompilerServices.CompilerGeneratedAttribute
- exclude:
    uidRegex: ^System\.(Object|ValueType|Exception|Attribute)\.
    type: Member
