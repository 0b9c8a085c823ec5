# One image per service, all from the same layers: `docker build --target gateway .` (or storage-node, coordinator, standalone,
# which is the default). Node runs as process 1 and handles SIGTERM itself; it starts no children, so no init is needed.
FROM node:24-bookworm-slim AS base
WORKDIR /app

# Optional packages are the compilers' programs, which only the build needs.
FROM base AS dependencies
COPY package.json package-lock.json .npmrc ./
RUN npm ci --omit=dev --omit=optional --ignore-scripts

FROM base AS build
COPY package.json package-lock.json .npmrc ./
RUN npm ci --ignore-scripts
COPY nest-cli.json tsconfig.json tsconfig.build.json .swcrc ./
COPY scripts scripts
COPY console console
COPY libs libs
COPY apps apps
RUN npm run build

FROM base AS runtime
LABEL org.opencontainers.image.title="HyperCache" org.opencontainers.image.licenses="Apache-2.0"
ENV NODE_ENV=production \
    NODE_OPTIONS=--max-semi-space-size=4 \
    GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.mmap_threshold=4194304 \
    GLIBCXX_TUNABLES=glibcxx.eh_pool.obj_count=0 \
    HC_IMAGE=1 \
    HC_HOST=0.0.0.0 \
    HC_ADMIN_PORT=6380 \
    HC_DATA_DIR=/data
RUN mkdir /data && chown node:node /data
COPY package.json ./
COPY --from=dependencies /app/node_modules node_modules
COPY --from=build /app/dist dist
COPY configs configs
COPY infra/docker/healthcheck.sh infra/docker/watch-health.sh ./
COPY infra/docker/own-folder.sh infra/docker/scale-down.mjs ./
USER node
VOLUME /data
EXPOSE 6380
STOPSIGNAL SIGTERM
# The retries outlast a process that is busy for `cluster.max_busy_ms`. The timeout outlasts a run of watch-health.sh.
HEALTHCHECK --interval=5s --timeout=100s --start-period=30s --retries=8 CMD ["sh", "watch-health.sh", "bash", "healthcheck.sh"]

FROM runtime AS coordinator
CMD ["node", "--initial-old-space-size=96", "dist/apps/coordinator/src/main.js"]

FROM runtime AS storage-node
CMD ["node", "--initial-old-space-size=96", "dist/apps/storage-node/src/main.js"]

FROM runtime AS gateway
EXPOSE 6379 8080
CMD ["node", "--initial-old-space-size=96", "dist/apps/gateway/src/main.js"]

FROM runtime AS standalone
EXPOSE 6379 8080
CMD ["node", "--initial-old-space-size=96", "dist/apps/standalone/src/main.js"]
