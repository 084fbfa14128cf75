terraform {
  backend "consul" {
    path = "tofu/state"
  }
}

# An apply holds the state lock for as long as the file "blocked" exists.
resource "terraform_data" "content" {
  triggers_replace = sha256(file("content"))
  provisioner "local-exec" {
    command = "touch applying; while [ -e blocked ]; do sleep 0.1; done"
  }
}

output "content" {
  value     = file("content")
  sensitive = true
}
