<linker>
  <!-- This would load OpenSSL. Only AllowDuplicateProperties = false leads to it, which no code in a worker sets. -->
  <assembly fullname="System.Text.Json">
    <type fullname="System.Marvin">
      <method signature="System.UInt64 GenerateSeed()" body="remove" />
    </type>
  </assembly>
</linker>
