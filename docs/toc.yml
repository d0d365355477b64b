# The bar at the top of the site. Its order is higher than that of site/toc.yml, so that one is the sidebar of these pages too.
order: 100
items:
- name: Quickstart
  href: get-started/quickstart.md
- name: Embed
  href: embed/README.md
- name: Write scripts
  href: write-scripts/README.md
- name: Operate
  href: operate/README.md
- name: Reference
  href: reference/README.md
- name: .NET API
  href: reference/dotnet-api.md
