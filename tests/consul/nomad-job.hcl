job "web" {
  group "g" {
    count = 2
    constraint { distinct_hosts = true }
    update { min_healthy_time = "2s" }
    network {
      port "http" {}
    }
    service {
      name = "bare"
    }
    task "t" {
      driver = "raw_exec"
      consul {}
      config {
        command = "/usr/bin/timeout"
        args    = ["600", "python3", "-m", "http.server", "-d", "local", "${NOMAD_PORT_http}"]
      }
      service {
        name = "web"
        port = "http"
        tags = ["TAG", "a"]
        meta { team = "x" }
        check {
          name     = "http"
          type     = "http"
          path     = "/page"
          interval = "2s"
          timeout  = "2s"
        }
        check {
          name     = "tcp"
          type     = "tcp"
          interval = "2s"
          timeout  = "2s"
        }
        check {
          name     = "script"
          type     = "script"
          command  = "/bin/true"
          interval = "5s"
          timeout  = "4s"
        }
      }
      template {
        data        = "{{ key \"app/colour\" }}{{ range service \"db\" }} {{ .Port }}{{ end }}"
        destination = "local/page"
        change_mode = "noop"
      }
    }
  }
}
