// Installs SeaweedFS, the S3 server of the tests, from conda-forge. Exits 1 where it cannot.
import { installFromConda } from "./install-from-conda.mjs";

installFromConda({ name: "SeaweedFS", program: "weed", spec: "seaweedfs=4.18" });
