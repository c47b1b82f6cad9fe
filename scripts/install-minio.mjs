// Installs MinIO, the second S3 server of the tests, from conda-forge. Exits 1 where it cannot.
import { installFromConda } from "./install-from-conda.mjs";

installFromConda({ name: "MinIO", program: "minio", spec: "minio-server=2025.01.20.14.49.07" });
