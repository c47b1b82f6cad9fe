ARG BASE_IMAGE=node:26-bookworm-slim

# The SDK is in no registry, so this stage packs it. It begins like the brokers' build stage, and
# shares those layers with it.
FROM ${BASE_IMAGE} AS sdk
ARG NPM_REGISTRY=""
WORKDIR /src
COPY . .
RUN if [ -n "$NPM_REGISTRY" ]; then export npm_config_registry="$NPM_REGISTRY"; fi \
  && npm run setup
RUN npm run pack

FROM ${BASE_IMAGE}
ARG NPM_REGISTRY=""
ENV NODE_ENV=production HOST=0.0.0.0
WORKDIR /app
COPY --from=sdk /src/archives/stratalog-client-*.tgz ./
COPY examples/orders/package.json ./
RUN npm install ${NPM_REGISTRY:+--registry="$NPM_REGISTRY"} --ignore-scripts --no-audit ./stratalog-client-*.tgz
COPY examples/orders/*.ts ./
USER 1000
CMD ["node", "main.ts"]
