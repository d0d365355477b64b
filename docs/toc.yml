# The bar at the top of the site. Its order is higher than that of site/toc.yml, so that one is the sidebar of these pages too.
order: 100
items:
- name: Quickstart
  href: quickstart.md
- name: Embed
  href: for-developers.md
- name: Write scripts
  href: for-script-authors.md
- name: Operate
  href: for-operators.md
- name: Reference
  href: reference.md
- name: .NET API
  href: dotnet-api.md
