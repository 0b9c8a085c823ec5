# `npm run proto`: generates TypeScript with the plugin of node_modules; the result is committed.
version: v2
clean: true
inputs:
  - directory: proto
plugins:
  - local: protoc-gen-es
    out: libs/control/cluster/src/generated
    opt:
      - target=ts
      - import_extension=js
