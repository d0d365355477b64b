# The sidebar. It lists every page once. scripts/docs renames README.md to index.md, and generates the folder api.
items:
- name: Overview
  href: ../index.md
- name: Get started
  items:
  - name: Quickstart
    href: ../quickstart.md
  - name: A tour of the demo
    href: ../demo.md
  - name: "Tutorial: a shopping cart"
    href: ../tutorial.md
  - name: "Tutorial: an order on the web"
    href: ../tutorial-web.md
  - name: Concepts and guarantees
    href: ../concepts.md
  - name: Compared with other systems
    href: ../comparison.md
  - name: "Sample: Helpdesk"
    href: ../../src/samples/Helpdesk/README.md
  - name: "Sample: SupportAgent"
    href: ../../src/samples/SupportAgent/README.md
- name: Embed Iridium
  href: ../for-developers.md
  items:
  - name: Host it in .NET
    href: ../hosting.md
  - name: Let scripts call your code
    href: ../host-functions.md
  - name: Publish events
    href: ../events.md
  - name: Publish from EF Core
    href: ../outbox.md
  - name: Isolate and bill tenants
    href: ../tenants.md
  - name: Grant access and secrets
    href: ../grants.md
  - name: Limit the rate of calls
    href: ../rate-limits.md
  - name: Wait for approvals
    href: ../pending-calls.md
  - name: Call from a web tier
    href: ../client.md
  - name: Test scripts and applications
    href: ../testing.md
  - name: Release your application
    href: ../releasing.md
  - name: Give an agent code mode
    href: ../agents.md
  - name: Serve MCP clients
    href: ../mcp.md
  - name: Use the sandbox alone
    href: ../embedding.md
- name: Write scripts
  href: ../for-script-authors.md
  items:
  - name: Write an automation
    href: ../writing-automations.md
  - name: Write a workflow
    href: ../workflows.md
  - name: Call other programs
    href: ../calls.md
  - name: Send HTTP requests
    href: ../http-requests.md
  - name: Receive webhooks
    href: ../webhooks.md
  - name: Hand out links
    href: ../links.md
  - name: Show live state
    href: ../live-queries.md
  - name: Use files and packages
    href: ../files.md
  - name: Change running code
    href: ../upgrades.md
  - name: Deploy new versions
    href: ../rollouts.md
- name: Operate Iridium
  href: ../for-operators.md
  items:
  - name: Run a cluster
    href: ../production.md
  - name: Review security
    href: ../security.md
  - name: Back up and fail over
    href: ../backups.md
  - name: Use the dashboard
    href: ../dashboard.md
  - name: Find and retry failures
    href: ../operating.md
  - name: Export and import
    href: ../archives.md
  - name: Upgrade Iridium
    href: ../upgrading-iridium.md
- name: Troubleshooting
  href: ../troubleshooting.md
- name: Reference
  href: ../reference.md
  items:
  - name: Glossary
    href: ../glossary.md
  - name: The module iridium
    href: ../iridium-module.md
  - name: The Python language
    href: ../python.md
  - name: The Python library
    href: ../python-library.md
  - name: Command line
    href: ../cli.md
  - name: Shell
    href: ../shell.md
  - name: HTTP API
    href: ../http-api.md
  - name: Configuration
    href: ../configuration.md
  - name: Rules of an upgrade
    href: ../upgrade-rules.md
  - name: Limits of a tenant
    href: ../tenant-limits.md
  - name: Statuses, retries and batches
    href: ../operating-reference.md
  - name: Faults and telemetry
    href: ../production-reference.md
  - name: Assembly language
    href: ../assembly.md
  - name: What stays compatible
    href: ../compatibility.md
- name: .NET API
  href: ../api/toc.yml
  topicHref: ../dotnet-api.md
- name: About the project
  items:
  - name: Architecture
    href: ../architecture.md
  - name: Performance
    href: ../performance.md
  - name: Metering
    href: ../metering.md
  - name: The simulator
    href: ../simulator.md
  - name: Contributing
    href: ../CONTRIBUTING.md
  - name: Changelog
    href: ../CHANGELOG.md
