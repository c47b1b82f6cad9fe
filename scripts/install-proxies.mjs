// Installs nginx, Traefik and Caddy from conda-forge, which has no Envoy. Exits 1 where it cannot.
import { installFromConda } from "./install-from-conda.mjs";

installFromConda({ name: "nginx", program: "nginx", spec: "nginx=1.31.1" });
installFromConda({ name: "Traefik", program: "traefik", spec: "traefik=3.7.1" });
installFromConda({ name: "Caddy", program: "caddy", spec: "caddy=2.11.2" });
