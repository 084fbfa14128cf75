# Routes the alerts about apps to their teams. See docs/operations/monitoring.md.
route:
  receiver: platform
  # One notification lists all of a team's apps that fail together. A further failure sends another.
  group_by: [alertname]
  routes:
    - matchers: ['app_name =~ "(shop|cart)/.*"']
      receiver: storefront
    - matchers: ['app_name =~ "billing/.*"']
      receiver: finance

# Add the email_configs, pagerduty_configs or webhook_configs of each team.
receivers:
  - name: platform
  - name: storefront
  - name: finance
