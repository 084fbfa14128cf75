variable "revision" {}

resource "consul_keys" "motd" {
  key {
    path   = "motd"
    value  = var.revision
    flags  = 3
    delete = true
  }
}

resource "consul_key_prefix" "shop" {
  path_prefix = "shop/"
  subkeys     = { revision = var.revision, "db/port" = "5432", empty = "" }
}

resource "consul_acl_policy" "shop" {
  name        = "shop"
  description = var.revision
  rules       = "key_prefix \"shop/\" { policy = \"read\" }"
}

resource "consul_acl_role" "shop" {
  name        = "shop"
  description = var.revision
  policies    = [consul_acl_policy.shop.id]
  service_identities { service_name = "shop" }
}

resource "consul_acl_token" "shop" {
  description = var.revision
  roles       = [consul_acl_role.shop.name]
}

resource "consul_acl_auth_method" "company" {
  name        = "company"
  type        = "oidc"
  description = var.revision
  config_json = jsonencode({
    OIDCDiscoveryURL    = "https://127.0.0.1:1"
    OIDCClientID        = "raftkv"
    OIDCClientSecret    = "secret"
    AllowedRedirectURIs = ["http://localhost:8550/oidc/callback"]
  })
}

resource "consul_node" "db1" {
  name    = "db1"
  address = "127.0.0.2"
  meta    = { revision = var.revision }
}

resource "consul_service" "db" {
  name = "db"
  node = consul_node.db1.name
  port = 5432
  tags = [var.revision]
}

resource "consul_prepared_query" "db" {
  name    = "current-db"
  service = "db"
  tags    = [var.revision]
  dns { ttl = "10s" }

  stored_token = data.consul_acl_token_secret_id.shop.secret_id
}

data "consul_service_health" "db" {
  name       = "db"
  depends_on = [consul_service.db]
}

data "consul_acl_token_secret_id" "shop" {
  accessor_id = consul_acl_token.shop.id
}

output "tag" {
  value = data.consul_service_health.db.results[0].service[0].tags[0]
}

output "secret" {
  value     = data.consul_acl_token_secret_id.shop.secret_id
  sensitive = true
}
