# The HTTP API of RaftKV, for readers and for generators.
#
# Layout: tests/unit/api/test_api_openapi.c reads this file line by line and holds it equal to the
# route tables (src/api/router.h). Hence two spaces an indent, one key a line, and parameters of
# an operation only as references to components.
openapi: 3.0.3

info:
  title: RaftKV
  version: 0.1.0
  description: |
    A strongly consistent key-value store. The paths under `/v1` speak Consul's HTTP API, so that
    its clients work unchanged; what is our own says so.

    **Every answer** carries `Vary: Accept-Encoding` and `X-Consul-Default-Acl-Policy`, `allow` or `deny`.

    **Tokens**: with `acl = on` a request may be answered 403 `ACL not found` or `Permission denied: ...`, and
    lists leave out what the token may not read (`X-Consul-Results-Filtered-By-Acls: true` if its rules could hide
    anything that was requested), and
    `X-Raftkv-Readable` says whether its rules cover `all`, `some` or `none` of a list. See docs/reference/acl.md.

    **Reads** are linearizable unless `stale` is given, on every node.

    **Writes** that fail carry `X-Raftkv-Outcome`: `not-done` (never entered a log: send it again
    at will) or `unknown` (it may still be committed: read first). A node that knows no leader
    answers 500 `No cluster leader`, never 503: clients retry on 500 alone.

    **Idempotency-Key: TOKEN** on a `PUT` or `DELETE` below `/v1/kv`, `/v1/txn`, `/v1/session`,
    `/v1/agent` or `/v1/catalog`: it is done once, however often it is sent, to whichever node, for idempotency-window (10 minutes by
    default); each time with the first answer. 1 to 128 printable characters, without blanks; 65536
    are remembered, more are 429. Another request under the same token is 422
    `Idempotency-Key was used for another request`. Elsewhere it is refused with 400.

    **Parameters** are flags where their type is `boolean`: there means on, whatever the value,
    `false` included. Of a repeated parameter the first value counts, unknown ones are ignored,
    `+` is a space. A broken `%` escape or a `;` is answered 400 `400 Bad Request`; so is a
    request target that is neither a path nor an absolute http address.

    **JSON bodies** are one value in UTF-8; a byte-order mark before it is skipped, anything but blanks
    behind it is a 400. Names are compared in any case, escapes undone; of members given twice the last
    one counts, `null` means that there is none. Half of a surrogate pair is refused.

    **Old clients** may send `agent/check/pass`, `warn`, `fail`, `deregister`, `agent/service/deregister`,
    `agent/join` and `agent/force-leave` as `GET`, unless get-writes is `refuse`. With `Origin`, `Referer`
    or a `Sec-Fetch-Site` other than `none` that is 403.

    **Browsers**: a `PUT`, `POST` or `DELETE` whose `Sec-Fetch-Site` or `Origin` marks it as cross-origin is
    403, unless the origin is in allowed-origins. On a loopback listener, so is a browser's write without a
    token or proxy whose `Host` is a foreign name that is not in allowed-hosts.

    **Methods**: `OPTIONS` on any path below answers 200 with `Allow`. Another method, `HEAD`
    included, is 405 `method POST not allowed` with `Allow`. Unknown paths are 404
    `Invalid URL path: not a recognized HTTP API endpoint`, or, when `/v1/` does not occur in
    them, `Invalid URL path: if attempting to use the HTTP API, ensure the path starts with '/v1/'`.

    **A request must come in time**: its head within 5 seconds; its body at 1 KiB/s at least once 5 seconds
    are over, and whole within 30 (of a backup each MiB within that). Otherwise it is answered 408, not
    carried out, and the connection is closed. So is one whose head has more than 64 fields or leaves no
    room for its answer, from some 18 KiB on (46 KiB with libmicrohttpd 1.0, where cookies count twice): 431.

    **A client that closes its side** of the connection behind a request (`nc -N`) is answered, and then the
    connection is closed: a blocking query at once, with what is there; a stream of events ends.

    **Not there yet**: checks that are run. A check keeps the status that it was told.

servers:
  - url: http://127.0.0.1:8500
    description: The default of client-listen.

tags:
  - name: kv
    description: Keys and values.
  - name: session
    description: What locks are held by.
  - name: status
    description: Who leads, and how this node sees it.
  - name: agent
    description: What Consul's clients look for before they start.
  - name: catalog
    description: |
      Nodes, services and checks: what clients register, and of each member of the cluster its node, its service
      `consul` and its check `serfHealth`.
  - name: operator
    description: Changes of the membership, leadership, and what the leader sees of the others.
  - name: health
    description: For load balancers and supervisors.
  - name: acl
    description: Tokens and policies.
  - name: other
    description: Routes that only refuse or greet.

paths:
  /v1/kv/{key}:
    get:
      tags: [kv]
      operationId: kvGet
      summary: Read one key, or list all keys with a prefix
      description: |
        Without a flag: the entry as an array of one. `raw`: the value's bytes. `recurse`: all
        entries whose key begins with the bytes of `key`, in byte order. `keys`: only their names;
        it wins over `recurse` and `raw`. With `separator`, each name is cut behind the first
        separator that follows the prefix, and names that then are equal are listed once.

        A listing comes in pages with `limit`. While more follows, the answer has
        `X-Raftkv-Continue-After`; the same request with its value as `start-after` goes on there. (A page
        between two keys that are kilobytes long when escaped may be refused with 400.) Each
        page is read anew: what is written between two of them is in the later one, or was missed.
        `X-Consul-Index` is that of the whole listing.

        A listing of more than 64 KiB is sent chunked, from one state of the store.
      parameters:
        - $ref: "#/components/parameters/key"
        - $ref: "#/components/parameters/raw"
        - $ref: "#/components/parameters/recurse"
        - $ref: "#/components/parameters/keys"
        - $ref: "#/components/parameters/separator"
        - $ref: "#/components/parameters/seperator"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/start-after"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: |
            The entry, its raw value, or the listing. `X-Consul-Index` is the entry's ModifyIndex;
            of a listing, the greatest below the prefix, deletions counted.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
            X-Consul-Knownleader:
              $ref: "#/components/headers/X-Consul-Knownleader"
            X-Consul-Lastcontact:
              $ref: "#/components/headers/X-Consul-Lastcontact"
            X-Cache:
              $ref: "#/components/headers/X-Cache"
            X-Raftkv-Continue-After:
              $ref: "#/components/headers/X-Raftkv-Continue-After"
            X-Content-Type-Options:
              $ref: "#/components/headers/X-Content-Type-Options"
            Content-Security-Policy:
              $ref: "#/components/headers/Content-Security-Policy"
            X-Consul-Default-Acl-Policy:
              $ref: "#/components/headers/X-Consul-Default-Acl-Policy"
            Vary:
              $ref: "#/components/headers/Vary"
          content:
            application/json:
              schema:
                oneOf:
                  - $ref: "#/components/schemas/Entries"
                  - $ref: "#/components/schemas/Keys"
              examples:
                entry:
                  summary: GET /v1/kv/hello
                  value: [{"LockIndex": 0, "Key": "hello", "Flags": 0, "Value": "d29ybGQ=", "CreateIndex": 2, "ModifyIndex": 2}]
                empty:
                  summary: GET /v1/kv/one, put with an empty body
                  value: [{"LockIndex": 0, "Key": "one", "Flags": 0, "Value": null, "CreateIndex": 3, "ModifyIndex": 3}]
                recurse:
                  summary: GET /v1/kv/foo/?recurse
                  value: [{"LockIndex": 0, "Key": "foo/a", "Flags": 0, "Value": "MQ==", "CreateIndex": 4, "ModifyIndex": 4}, {"LockIndex": 0, "Key": "foo/b", "Flags": 42, "Value": "Mg==", "CreateIndex": 5, "ModifyIndex": 9}]
                keys:
                  summary: GET /v1/kv/?keys&separator=/
                  value: ["a/", "bar", "base/", "hello"]
                none:
                  summary: GET /v1/kv/?keys on an empty store
                  value: []
            text/plain:
              schema:
                type: string
                format: binary
              examples:
                raw:
                  summary: GET /v1/kv/hello?raw
                  value: world
        "400":
          $ref: "#/components/responses/BadRead"
        "404":
          $ref: "#/components/responses/NoKey"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"
    put:
      tags: [kv]
      operationId: kvPut
      summary: Write one key
      description: |
        The body is the value, byte for byte, whatever its Content-Type. Answers `true`, or `false`
        when `cas` did not hold. Without `flags`, the entry's flags become 0. A write that changes
        nothing keeps ModifyIndex.

        `acquire` writes and takes the key's lock, if the session is there, and nobody else holds
        it, and no LockDelay is running; else `false`. It raises LockIndex when the holder changes,
        and answers `X-Raftkv-Fence`. `release` writes and gives the lock back; `false` when it is
        not held by that session. A lock is a promise between clients: a plain write, or a
        deletion, takes no notice of it.

        With `ttl` the key ends by itself, so long after the leader took the write in, measured in
        cluster time: never earlier, and within a fraction of a second. It is deleted as by
        `DELETE`: a lock on it is gone, its watchers wake, the stream says cause `expire`. The same
        write again renews it and changes no index. Every other write of the key without `ttl`, a
        lock taken or given back and an operation of a transaction among them, makes it stay.

        With `rename` the key gets another name, at once and in one step: value, flags and what is left of
        its time to live go with it, a lock does not. It is refused with 409 where there is no such key,
        where it is locked, and where the new key exists; a `cas` that did not hold is `false`. The new
        key's CreateIndex and ModifyIndex are those of the rename. Watchers of both keys wake, and the
        stream has a `put` and a `delete` of cause `rename`, with one index.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/key"
        - $ref: "#/components/parameters/flags"
        - $ref: "#/components/parameters/cas"
        - $ref: "#/components/parameters/acquire"
        - $ref: "#/components/parameters/release"
        - $ref: "#/components/parameters/ttl"
        - $ref: "#/components/parameters/rename"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      requestBody:
        description: The value; 0 to max-value-size bytes (524288 by default).
        required: false
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
            example: world
      responses:
        "200":
          $ref: "#/components/responses/Written"
        "400":
          $ref: "#/components/responses/BadWrite"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "409":
          $ref: "#/components/responses/NotRenamed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/WriteFailed"
    delete:
      tags: [kv]
      operationId: kvDelete
      summary: Delete one key, or all keys with a prefix
      description: |
        Answers `true`, also when there was nothing to delete; `false` when `cas` did not hold on
        an existing key. With `recurse`, an empty key deletes the whole store.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/key"
        - $ref: "#/components/parameters/recurse"
        - $ref: "#/components/parameters/cas"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          $ref: "#/components/responses/Written"
        "400":
          $ref: "#/components/responses/BadWrite"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/watch/{key}:
    get:
      tags: [kv]
      operationId: kvWatch
      summary: Follow every change below a prefix
      description: |
        Ours, not Consul's. Server-sent events (`curl -N`, a browser's EventSource) of every change
        of a key that begins with the bytes of `key`, one event each, in the order of the log; the
        connection stays open.

        | event | data | when |
        |---|---|---|
        | `start` | `Index` | the stream begins here; without `since` |
        | `put` | `Key`, `Value` (base64, `null` when empty), `Flags`, `CreateIndex`, `ModifyIndex`, `LockIndex`, `Cause` | a key was set, locked or released |
        | `delete` | `Key`, `Index`, `Cause` | a key is gone |
        | `delete-prefix` | `Prefix`, `Index`, `Cause` | all keys with this prefix are gone, more than 512; it may be longer or shorter than yours |
        | `reset` | `Index` | forget what you know: all keys follow, as `put` with the cause `listing` |
        | `listed` | `Index` | these were all |
        | `ahead` | `Index` | your place lies beyond this node's index: nothing comes until that has passed it. A node that lags behind does this for a moment; it stays so if the place is of another cluster |
        | `end` | `Reason` | the last event: the reader was too slow, the token's permissions changed, or the node took over a snapshot, was removed, stops, or (without `stale`) has had no leader for six election timeouts; resume at another node |

        Where `Key` or `Prefix` does not name it, `KeyBytes` or `PrefixBytes` does, in base64.

        `Cause` is what the client or the cluster did: `put`, `delete`, `delete-prefix`, `acquire`,
        `release`, `session-destroy`, `expire`, `txn`, `check`, `rename`, or `listing`.

        **Resuming.** Come back, to any node, with the last `id` in the header `Last-Event-ID` (as
        EventSource does by itself) or in `since`: what followed is sent, without a gap or a
        duplicate. An id is an index, or, within an entry of several events, an index, a dot and a
        number. A node remembers about 4 MiB of changes; if it does not remember yours, or you name
        0, there is a `reset`.

        When nothing happens, a comment comes every 15 seconds, with the id reached. A reader that
        takes nothing for 45 seconds is closed; one that falls behind what the node remembers gets
        `end`. Each stream holds a connection (`max-connections`).
      parameters:
        - $ref: "#/components/parameters/key"
        - $ref: "#/components/parameters/since"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: The events. The headers are those of a read at the moment of the beginning.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
            X-Consul-Knownleader:
              $ref: "#/components/headers/X-Consul-Knownleader"
            X-Consul-Lastcontact:
              $ref: "#/components/headers/X-Consul-Lastcontact"
          content:
            text/event-stream:
              schema:
                type: string
              example: "id: 9\nevent: put\ndata: {\"Key\":\"app/color\",\"Value\":\"Ymx1ZQ==\",\"Flags\":0,\"CreateIndex\":4,\"ModifyIndex\":9,\"LockIndex\":0,\"Cause\":\"put\"}\n\n"
        "400":
          description: As for a read, or `Invalid since or Last-Event-ID`.
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: Invalid since or Last-Event-ID
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/txn:
    put:
      tags: [kv]
      operationId: txn
      summary: Several operations on keys, nodes, services and checks, all of them or none
      description: |
        An array of `{"KV": {...}}` with `Verb`, `Key`, and as the verb wants it `Value` (base64),
        `Flags`, `Index`, `Session`; names in any case. Verbs: `set`, `cas` (by `Index`, 0: only a
        new key), `lock`, `unlock`, `get`, `get-or-empty`, `get-tree`, `check-index`,
        `check-session` (none: nobody holds the lock), `check-not-exists`, `delete`, `delete-tree`,
        `delete-cas`.

        Or `{"Node": {"Verb", "Node": {...}}}`, `{"Service": {"Verb", "Node": NAME, "Service": {...}}}`,
        `{"Check": {"Verb", "Check": {...}}}`, with members as in `/v1/catalog/register` and the verbs `get`, `set`,
        `cas`, `delete`, `delete-cas`; the index that must have been seen is `ModifyIndex` in the object.

        Leading slashes of `Key` are dropped, as in paths. `KeyBytes` (base64) instead of
        `Key` names any key that there is, taken as it stands. At most max-txn-ops of them (1024 by default), 256 of them of trees. Keys
        and values, and 20 to 44 bytes for each operation, may come to 1048320 bytes; the entries that
        are answered, as JSON, to 4 MiB.

        Each operation sees what those before it made. Either all are done, under one index, or
        none is, and every one that failed is listed. Results come in the order of the operations:
        `set`, `cas`, `lock`, `unlock`, `check-index` and `check-session` yield the entry without
        its value, the gets with it, all others nothing.

        When no operation can change anything, it is a read like any other: linearizable, or as
        `stale` and `consistent` say.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      requestBody:
        description: See above.
        required: true
        content:
          application/json:
            schema:
              type: array
              items:
                type: object
            example: [{"KV": {"Verb": "check-index", "Key": "a", "Index": 7}}, {"KV": {"Verb": "set", "Key": "b", "Value": "eA=="}}]
      responses:
        "200":
          description: Done. A read has no X-Consul-Index.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TxnAnswer"
              example: {"Results": [{"KV": {"LockIndex": 0, "Key": "b", "Flags": 0, "Value": null, "CreateIndex": 9, "ModifyIndex": 9}}], "Errors": null}
        "400":
          description: The body is no list of operations.
          headers:
            X-Raftkv-Outcome:
              $ref: "#/components/headers/X-Raftkv-Outcome"
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: "Failed to parse body: operation 0: Key is missing"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "409":
          description: Rolled back; nothing was changed.
          headers:
            X-Raftkv-Outcome:
              $ref: "#/components/headers/X-Raftkv-Outcome"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/TxnAnswer"
              example: {"Results": null, "Errors": [{"OpIndex": 0, "What": "failed to set key \"a\", index is stale"}]}
        "413":
          description: Too many operations, too large a value, or too many bytes in all.
          headers:
            X-Raftkv-Outcome:
              $ref: "#/components/headers/X-Raftkv-Outcome"
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: Transaction contains too many operations (1025 > 1024)
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/session/create:
    put:
      tags: [session]
      operationId: sessionCreate
      summary: Make a session
      description: |
        The body, which may be empty, is a JSON object; its names in any case. `Name`; `Node` (default
        the node that is asked); `TTL` (none by default; else session-ttl-min to 24 h); `Behavior`,
        `release` or `delete`: what becomes of its keys when it ends; `LockDelay`, text or
        nanoseconds, less than 1000 means seconds (default 15 s, at most 60 s); `Checks`, or
        `NodeChecks` (default `["serfHealth"]`, `[]` for none); `ServiceChecks`, `[{"ID": "service:web"}]`.

        A session that is created from another machine without `Node`, and that has a TTL or another check, does not
        depend on the member that takes the request: `serfHealth` is removed from its checks. Its node is still that member.

        Checks are looked up on the session's node, which may be any node of the catalog, then on the caller's
        host; from another machine without `Node`, in the opposite order. The entry that makes one of them critical, or removes it, ends the session. A session has at most 16
        checks, and a check of the registry at most 256 sessions.

        It ends when it is destroyed, or when it was not renewed for **two** TTLs, in cluster time: no
        change of leaders makes that shorter or longer. With `exact`, or `"Exact": true` in the body,
        for one TTL.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/exact"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      requestBody:
        description: See above.
        required: false
        content:
          application/json:
            schema:
              type: object
            example: {"Name": "me", "TTL": "15s", "Behavior": "release", "LockDelay": "1s"}
      responses:
        "200":
          description: The session's id.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                type: object
                properties:
                  ID:
                    type: string
              example: {"ID": "d9e8c5b2-7a41-4f0e-9c3b-6a1f2e8d7c50"}
        "400":
          $ref: "#/components/responses/BadSession"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/SessionRefused"

  /v1/session/destroy/{session}:
    put:
      tags: [session]
      operationId: sessionDestroy
      summary: End a session
      description: |
        All keys that it holds are released or deleted, in the same log entry, and nobody can lock them
        for its LockDelay. `true` also when there is no such session.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/session"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: Done.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                type: boolean
              example: true
        "400":
          $ref: "#/components/responses/BadSession"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/session/renew/{session}:
    put:
      tags: [session]
      operationId: sessionRenew
      summary: Let a session live on
      description: |
        Its time to live begins anew. The renewal is in the log before it is answered.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/session"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: The session, as an array of one.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Sessions"
              example: [{"ID": "d9e8c5b2-7a41-4f0e-9c3b-6a1f2e8d7c50", "Name": "me", "Node": "node1", "LockDelay": 15000000000, "Behavior": "release", "TTL": "15s", "NodeChecks": ["serfHealth"], "ServiceChecks": null, "CreateIndex": 7, "ModifyIndex": 7}]
        "400":
          $ref: "#/components/responses/BadSession"
        "404":
          $ref: "#/components/responses/NoSession"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/session/info/{session}:
    get:
      tags: [session]
      operationId: sessionInfo
      summary: Read one session
      description: |
        An array of one, or empty. `X-Consul-Index` moves when any session is made or ends;
        a renewal does not move it.
      parameters:
        - $ref: "#/components/parameters/session"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: The sessions.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Sessions"
              example: [{"ID": "d9e8c5b2-7a41-4f0e-9c3b-6a1f2e8d7c50", "Name": "me", "Node": "node1", "LockDelay": 15000000000, "Behavior": "release", "TTL": "15s", "NodeChecks": ["serfHealth"], "ServiceChecks": null, "CreateIndex": 7, "ModifyIndex": 7}]
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/session/list:
    get:
      tags: [session]
      operationId: sessionList
      summary: List all sessions
      description: |
        In the order of their ids. `X-Consul-Index` moves when any session is made or ends;
        a renewal does not move it.
      parameters:
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: The sessions.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Sessions"
              example: [{"ID": "d9e8c5b2-7a41-4f0e-9c3b-6a1f2e8d7c50", "Name": "me", "Node": "node1", "LockDelay": 15000000000, "Behavior": "release", "TTL": "15s", "NodeChecks": ["serfHealth"], "ServiceChecks": null, "CreateIndex": 7, "ModifyIndex": 7}]
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/session/node/{node-name}:
    get:
      tags: [session]
      operationId: sessionNode
      summary: List the sessions of a node
      description: |
        Empty for a node that nobody knows. `X-Consul-Index` moves when any session is made or ends;
        a renewal does not move it.
      parameters:
        - $ref: "#/components/parameters/node-name"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: The sessions.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Sessions"
              example: [{"ID": "d9e8c5b2-7a41-4f0e-9c3b-6a1f2e8d7c50", "Name": "me", "Node": "node1", "LockDelay": 15000000000, "Behavior": "release", "TTL": "15s", "NodeChecks": ["serfHealth"], "ServiceChecks": null, "CreateIndex": 7, "ModifyIndex": 7}]
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/locks:
    get:
      tags: [session]
      operationId: locks
      summary: The keys that are locked
      description: |
        Our own. In the order of the keys; `AcquireIndex` is the entry by which the session took the lock.
      parameters:
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The list.
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  required: [Key, Session, AcquireIndex]
              example: [{"Key": "jobs/leader", "Session": "d9e8c5b2-7a41-4f0e-9c3b-6a1f2e8d7c50", "AcquireIndex": 9}]
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/snapshot:
    get:
      tags: [operator]
      operationId: snapshotGet
      summary: Take a backup
      description: |
        The whole replicated state at one moment, from any node: keys, locks, sessions, remembered
        requests. By default that moment is linearizable; with `stale` it is what this node has, and
        no leader is needed. The body is gzip round RaftKV's own format (docs/internals/on-disk-format.md); it
        is made while it is sent, and checked by `raftkv snapshot verify`. A body that ends before its
        time is not whole, and is not taken for a backup by anything here.

        A reader that takes less than 1 MiB in 15 seconds, twice in a row, is cut off, and each after
        an hour. At most 31 large answers are under way on one HTTP thread: 429.
      parameters:
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The backup. `X-Consul-Index` is the last log entry in it.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
            X-Consul-Knownleader:
              $ref: "#/components/headers/X-Consul-Knownleader"
            X-Consul-Lastcontact:
              $ref: "#/components/headers/X-Consul-Lastcontact"
          content:
            application/x-gzip:
              schema:
                type: string
                format: binary
        "400":
          $ref: "#/components/responses/BadRead"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

    put:
      tags: [operator]
      operationId: snapshotPut
      summary: Restore a backup
      description: |
        Replaces the whole replicated state, on all members at once, by that of a backup; the members
        stay. The body is what `GET` gave, of this cluster or another, with a length or in chunks, up to
        max-restore-size. It is checked whole before anything happens, and then goes through the log: all
        of it counts, or nothing. Meanwhile other writes get 429.

        All that is restored has the index of the restore; every blocking query returns, and streams of
        `/v1/watch` get `reset`. Sessions get their whole time to live anew, and holders keep their locks
        with a fence above all that this cluster gave out.
      parameters:
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/keep-tokens"
      requestBody:
        required: true
        content:
          application/x-gzip:
            schema:
              type: string
              format: binary
      responses:
        "200":
          description: Restored. The body is empty; `X-Consul-Index` is the index of all that is there.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
        "400":
          $ref: "#/components/responses/BadWrite"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/snapshot/restore:
    put:
      tags: [operator]
      operationId: snapshotRestore
      summary: Restore a backup, with options
      description: |
        Our own. The same as `PUT /v1/snapshot`. Send `keep-tokens` here: a version that does not know the
        parameter ignores it on `/v1/snapshot`, but rejects this path and restores nothing.
      parameters:
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/keep-tokens"
      requestBody:
        required: true
        content:
          application/x-gzip:
            schema:
              type: string
              format: binary
      responses:
        "200":
          description: Restored. The body is empty; `X-Consul-Index` is the index of all that is there.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
        "400":
          $ref: "#/components/responses/BadWrite"
        "413":
          $ref: "#/components/responses/TooLarge"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/agent/self:
    get:
      tags: [agent]
      operationId: agentSelf
      summary: This node, as its agent
      description: |
        Every server is the agent of its own node. `Config.SessionTTLMin` is `session-ttl-min` in nanoseconds;
        `Member` is the element of `/v1/agent/members`; figures in `Stats` are texts.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: Exactly these six members.
          content:
            application/json:
              schema:
                type: object
              example: {"Config": {"Datacenter": "dc1", "PrimaryDatacenter": "dc1", "NodeName": "node1", "NodeID": "5274108137266081", "Revision": "", "Server": true, "Version": "0.1.0", "BuildDate": "1970-01-01T00:00:00Z", "SessionTTLMin": 10000000000}, "Coord": null, "DebugConfig": {}, "Member": {"Name": "node1", "Addr": "127.0.0.1", "Port": 8300, "Tags": {"role": "consul", "dc": "dc1", "id": "5274108137266081", "port": "8300", "vsn": "2", "build": "0.1.0"}, "Status": 1, "ProtocolMin": 1, "ProtocolMax": 5, "ProtocolCur": 2, "DelegateMin": 2, "DelegateMax": 5, "DelegateCur": 4}, "Meta": {}, "Stats": {"agent": {}, "consul": {"server": "true", "leader": "true", "leader_addr": "127.0.0.1:8300", "known_datacenters": "1"}, "raft": {"state": "leader", "term": "3", "commit_index": "41", "applied_index": "41", "last_log_index": "41", "latest_configuration_index": "1", "num_peers": "0"}, "runtime": {"version": "0.1.0"}, "serf_lan": {"members": "1"}}}
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"

  /v1/agent/members:
    get:
      tags: [agent]
      operationId: agentMembers
      summary: The members of the cluster
      description: |
        `Status` is 1, alive, or, as the leader sees it, 4, failed; other nodes call everybody alive. `wan`:
        names carry the datacenter.
      parameters:
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/wan"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: All members, learners included.
          content:
            application/json:
              schema:
                type: array
                items: {}
              example: [{"Name": "node1", "Addr": "127.0.0.1", "Port": 8300, "Tags": {"role": "consul", "dc": "dc1", "id": "5274108137266081", "port": "8300", "vsn": "2", "build": "0.1.0"}, "Status": 1, "ProtocolMin": 1, "ProtocolMax": 5, "ProtocolCur": 2, "DelegateMin": 2, "DelegateMax": 5, "DelegateCur": 4}]
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"

  /v1/agent/version:
    get:
      tags: [agent]
      operationId: agentVersion
      summary: The version of this node
      description: |
        Builds are reproducible, so that the date says nothing.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The version.
          content:
            application/json:
              schema:
                type: object
              example: {"SHA": "", "BuildDate": "1970-01-01T00:00:00Z", "HumanVersion": "0.1.0", "FIPS": ""}
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"

  /v1/agent/join/{member-address}:
    put:
      tags: [agent]
      operationId: agentJoin
      summary: Be in a cluster with a member
      description: |
        Members are added by `/v1/cluster/members`.
      parameters:
        - $ref: "#/components/parameters/member-address"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: It holds anyway; empty.
        "400":
          description: No member of this cluster has the address.
          headers:
            X-Raftkv-Outcome:
              $ref: "#/components/headers/X-Raftkv-Outcome"
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: 'No member has this address; a server joins by: raftkv member add'
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"

  /v1/agent/leave:
    put:
      tags: [agent]
      operationId: agentLeave
      summary: Refused
      description: |
        Members are removed by `/v1/cluster/members/{member}`.
      parameters:
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "400":
          description: Always.
          headers:
            X-Raftkv-Outcome:
              $ref: "#/components/headers/X-Raftkv-Outcome"
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: 'A server leaves the cluster by: raftkv member remove'
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"

  /v1/agent/force-leave/{node-name}:
    put:
      tags: [agent]
      operationId: agentForceLeave
      summary: Refused
      description: |
        As `/v1/agent/leave`.
      parameters:
        - $ref: "#/components/parameters/node-name"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "400":
          description: It is a member.
          headers:
            X-Raftkv-Outcome:
              $ref: "#/components/headers/X-Raftkv-Outcome"
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: 'A server leaves the cluster by: raftkv member remove'
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          description: It is none.
          headers:
            X-Raftkv-Outcome:
              $ref: "#/components/headers/X-Raftkv-Outcome"
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: "agent: No node found with name 'n9'"

  /v1/agent/reload:
    put:
      tags: [agent]
      operationId: agentReload
      summary: Read the TLS settings and files again
      description: |
        As SIGHUP, on the node that is asked. It also reads dns-token-file. All other settings are read when it starts.
      parameters:
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: They are in force.
        "400":
          description: Refused; what was in force stays.
          headers:
            X-Raftkv-Outcome:
              $ref: "#/components/headers/X-Raftkv-Outcome"
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: 'Reload refused, nothing has changed: tls-key = n1-key.pem: No such file or directory'
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"

  /v1/catalog/datacenters:
    get:
      tags: [agent]
      operationId: catalogDatacenters
      summary: The datacenters
      description: |
        This one alone; needs no leader, and has no index.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The name of this datacenter, in a list.
          content:
            application/json:
              schema:
                type: array
                items: {}
              example: ["dc1"]
        "405":
          $ref: "#/components/responses/MethodNotAllowed"

  /v1/catalog/nodes:
    get:
      tags: [catalog]
      operationId: catalogNodes
      summary: List the nodes
      description: |
        The members of the cluster and the nodes that are registered, in the order of their names. `X-Consul-Index`
        moves when one comes, goes or changes.
      parameters:
        - $ref: "#/components/parameters/near"
        - $ref: "#/components/parameters/node-meta"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CatalogNodes"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/catalog/register:
    put:
      tags: [catalog]
      operationId: catalogRegister
      summary: Register a node, an instance of a service, checks
      description: |
        The body is a JSON object; names in any case, unknown ones ignored. `Node` and `Address`; `ID` (a UUID),
        `TaggedAddresses`, `NodeMeta`. With `SkipNodeUpdate` the node stays as it is. `Service`: `Service`, its
        name; `ID` (default the name), `Address`, `Port`, `Tags`, `Meta`, `TaggedAddresses`, `Weights`,
        `EnableTagOverride`, `Kind`, `SocketPath`. `Check`, or several `Checks`: `Name`, `CheckID` (default the
        name), `Status` (default `critical`), `Notes`, `Output`, `ServiceID` (without one it is the node's),
        `Definition`. All of it or nothing is registered; what is there already is replaced. A new instance
        displaces the failed instances at its address and port that the caller may deregister.

        Checks are not run: each keeps the status that it was registered with.

        Names and IDs have up to 255 bytes, that of a check 512; `Meta` has up to 64 pairs, keys of 128 and
        values of 512 bytes; an instance has up to 64 checks, a node up to 2048 instances.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      requestBody:
        description: See above.
        required: true
        content:
          application/json:
            schema:
              type: object
            example: {"Node": "db1", "Address": "10.0.0.9", "Service": {"Service": "postgres", "Port": 5432}, "Check": {"Name": "up", "ServiceID": "postgres", "Status": "passing"}}
      responses:
        "200":
          description: It is done.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                type: boolean
              example: true
        "400":
          $ref: "#/components/responses/BadRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/catalog/deregister:
    put:
      tags: [catalog]
      operationId: catalogDeregister
      summary: Take a node, an instance or a check out
      description: |
        `Node`, and `ServiceID` or `CheckID`: an instance goes with its checks. With `Node` alone all goes that is
        registered on it. `true` also when there is nothing of that name.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      requestBody:
        description: See above.
        required: true
        content:
          application/json:
            schema:
              type: object
            example: {"Node": "db1", "ServiceID": "postgres"}
      responses:
        "200":
          description: It is done.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                type: boolean
              example: true
        "400":
          $ref: "#/components/responses/BadRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/catalog/services:
    get:
      tags: [catalog]
      operationId: catalogServices
      summary: List the services with their tags
      description: |
        `consul` is the cluster itself. The tags are those of all instances.
      parameters:
        - $ref: "#/components/parameters/node-meta"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CatalogServices"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/catalog/service/{service}:
    get:
      tags: [catalog]
      operationId: catalogService
      summary: List the instances of a service
      description: |
        In the order of the nodes, then of the IDs. Empty for a service that nobody knows. Of several `tag` an
        instance has all. `X-Consul-Index` moves with what is shown of this service, its checks and its nodes
        too, and with no other.
      parameters:
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/near"
        - $ref: "#/components/parameters/node-meta"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CatalogInstances"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/catalog/node/{node-name}:
    get:
      tags: [catalog]
      operationId: catalogNode
      summary: A node and its services
      description: |
        `null` for a node that nobody knows.
      parameters:
        - $ref: "#/components/parameters/node-name"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CatalogNode"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/catalog/node-services/{node-name}:
    get:
      tags: [catalog]
      operationId: catalogNodeServices
      summary: A node and its services as a list
      description: |
        Without a node for one that nobody knows.
      parameters:
        - $ref: "#/components/parameters/node-name"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/CatalogNodeServices"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/health/node/{node-name}:
    get:
      tags: [catalog]
      operationId: healthNode
      summary: The checks of a node
      description: |
        `serfHealth`, which members have, is critical once the leader has not heard the node for `health-timeout`.
      parameters:
        - $ref: "#/components/parameters/node-name"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Checks"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/health/state/{state}:
    get:
      tags: [catalog]
      operationId: healthState
      summary: The checks in a state
      description: |
        `any`, `passing`, `warning` or `critical`; nothing is in another one.
      parameters:
        - $ref: "#/components/parameters/state"
        - $ref: "#/components/parameters/near"
        - $ref: "#/components/parameters/node-meta"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Checks"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/watch-service/{service}:
    get:
      tags: [catalog]
      operationId: serviceWatch
      summary: Follow the instances of a service
      description: |
        Ours, not Consul's. Server-sent events: a listing, then one event for each instance that came,
        changed or went. Changes of one instance in quick succession may come as one event.

        | event | data | when |
        |---|---|---|
        | `reset` | `Index` | forget what you know: all instances follow |
        | `put` | an entry of `/v1/health/service/` | the instance is listed, came, or it, its node or a check changed |
        | `listed` | `Index` | these were all |
        | `delete` | `Node.Node`, `Service.ID` | it went, or `passing`, `tag`, `node-meta` or `filter` no longer take it |
        | `ahead`, `end` | | as in `/v1/watch/` |

        **Resuming.** Come back, to any node, with the last `id` in `Last-Event-ID` or `since`. What was
        registered or changed meanwhile is sent; a `put` may come twice. If an instance or a check went
        meanwhile, or the parameters take other instances than before, there is a `reset`. The
        `X-Consul-Index` of `/v1/health/service/` serves as an id while the service has not changed.

        A stream remembers 20 bytes and the two names of each instance. Past 32 MiB of these, or 256 MiB in all
        streams of a node, it gets `end`.
      parameters:
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/passing"
        - $ref: "#/components/parameters/node-meta"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/since"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: The events. The headers are those of a read at the moment of the beginning.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
            X-Consul-Knownleader:
              $ref: "#/components/headers/X-Consul-Knownleader"
            X-Consul-Lastcontact:
              $ref: "#/components/headers/X-Consul-Lastcontact"
          content:
            text/event-stream:
              schema:
                type: string
              example: "id: 9.0\nevent: delete\ndata: {\"Node\":{\"Node\":\"h1\"},\"Service\":{\"ID\":\"web-1\"}}\n\n"
        "400":
          description: As for a read, or `Invalid since or Last-Event-ID`.
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: Invalid since or Last-Event-ID
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/health/service/{service}:
    get:
      tags: [catalog]
      operationId: healthService
      summary: The instances of a service with their checks
      description: |
        In the order of the nodes, as `/v1/catalog/service/` lists them, with their checks and those
        of the node itself. `passing` leaves only those of which every check passes. `serfHealth` of a member is
        shown as passing with an instance that has a check of its own.
      parameters:
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/passing"
        - $ref: "#/components/parameters/near"
        - $ref: "#/components/parameters/node-meta"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/HealthInstances"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/health/instances:
    get:
      tags: [catalog]
      operationId: healthInstances
      summary: The registered instances of all services, with their checks
      description: |
        Our own. By service, each as `/v1/health/service` lists it; without the members' own `consul`.
      parameters:
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The list.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/HealthInstances"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/health/checks/{service}:
    get:
      tags: [catalog]
      operationId: healthChecks
      summary: The checks of a service itself
      description: |
        Without those of its nodes. `consul` has none of its own.
      parameters:
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/near"
        - $ref: "#/components/parameters/node-meta"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Nothing"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/catalog/connect/{service}:
    get:
      tags: [catalog]
      operationId: catalogConnect
      summary: Instances of a service mesh
      description: |
        There is none: always empty.
      parameters:
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/near"
        - $ref: "#/components/parameters/node-meta"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Nothing"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/catalog/gateway-services/{gateway}:
    get:
      tags: [catalog]
      operationId: catalogGatewayServices
      summary: Services behind a gateway
      description: |
        There is none: always empty.
      parameters:
        - $ref: "#/components/parameters/gateway"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/near"
        - $ref: "#/components/parameters/node-meta"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Nothing"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/health/connect/{service}:
    get:
      tags: [catalog]
      operationId: healthConnect
      summary: Instances of a service mesh
      description: |
        There is none: always empty.
      parameters:
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/passing"
        - $ref: "#/components/parameters/near"
        - $ref: "#/components/parameters/node-meta"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Nothing"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/health/ingress/{service}:
    get:
      tags: [catalog]
      operationId: healthIngress
      summary: Gateways into a service mesh
      description: |
        There is none: always empty.
      parameters:
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/passing"
        - $ref: "#/components/parameters/near"
        - $ref: "#/components/parameters/node-meta"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Nothing"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/event/fire/{event}:
    put:
      tags: [other]
      operationId: eventFire
      summary: Fire a user event
      description: |
        The body is the payload, at most 4,096 bytes. The event goes through the log; the last 256 are kept. Here
        `node`, `service` and `tag` are regular expressions of at most 255 bytes: only a host with such a name, and
        a service with such a name and tag, sees the event. One that cannot be read, or `tag` without `service`, is
        answered with 500.
      parameters:
        - $ref: "#/components/parameters/event"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/service_in_query"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      requestBody:
        description: See above.
        content:
          application/octet-stream:
            schema:
              type: string
            example: v2
      responses:
        "200":
          description: See above.
          content:
            application/json:
              schema:
                type: object
              example: {"ID": "b54fe110-7af5-cafc-d1fb-afc8ba432b1c", "Name": "deploy", "Payload": "djI=", "NodeFilter": "", "ServiceFilter": "", "TagFilter": "", "Version": 1, "LTime": 0}
        "400":
          $ref: "#/components/responses/BadWrite"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/event/list:
    get:
      tags: [other]
      operationId: eventList
      summary: User events
      description: |
        Those for the calling host, by what it has registered now; the oldest first. Once their filters have looked
        at some thousands of the host's services and tags, older events with filters are left out.

        `X-Consul-Index` is made of the newest one's ID, whatever `filter` says, and is 1 without any. The read
        blocks while `index` equals it.
      parameters:
        - $ref: "#/components/parameters/name"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: See above.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
              example: [{"ID": "b54fe110-7af5-cafc-d1fb-afc8ba432b1c", "Name": "deploy", "Payload": "djI=", "NodeFilter": "", "ServiceFilter": "", "TagFilter": "", "Version": 1, "LTime": 1}]
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/coordinate/datacenters:
    get:
      tags: [other]
      operationId: coordinateDatacenters
      summary: Network coordinates of the members
      description: |
        This datacenter, with every member at the origin: nothing is measured.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: See above.
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
              example: [{"Datacenter": "dc1", "AreaID": "wan", "Coordinates": [{"Node": "n1", "Segment": "", "Coord": {"Vec": [0, 0, 0, 0, 0, 0, 0, 0], "Error": 1.5, "Adjustment": 0, "Height": 0.00001}}]}]
        "405":
          $ref: "#/components/responses/MethodNotAllowed"

  /v1/coordinate/nodes:
    get:
      tags: [other]
      operationId: coordinateNodes
      summary: Network coordinates of nodes
      description: |
        Those that were given to `/v1/coordinate/update`.
      parameters:
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: See above.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
              example: [{"Node": "n1", "Segment": "", "Coord": {"Vec": [0, 0, 0, 0, 0, 0, 0, 0], "Error": 1.5, "Adjustment": 0, "Height": 0.00001}}]
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/coordinate/node/{node-name}:
    get:
      tags: [other]
      operationId: coordinateNode
      summary: The network coordinate of a node
      description: |
        The one that was given to `/v1/coordinate/update`.
      parameters:
        - $ref: "#/components/parameters/node-name"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: See above.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
              example: [{"Node": "n1", "Segment": "", "Coord": {"Vec": [0, 0, 0, 0, 0, 0, 0, 0], "Error": 1.5, "Adjustment": 0, "Height": 0.00001}}]
        "400":
          $ref: "#/components/responses/BadRead"
        "404":
          description: It has none; the answer is empty.
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/coordinate/update:
    put:
      tags: [other]
      operationId: coordinateUpdate
      summary: Store the network coordinate of a node
      description: |
        It is shown as long as the node is in the catalog; nothing is sorted by it. A node has one, and at most
        1,024 nodes have. Without 8 dimensions the answer is 500 `incompatible coordinate`, with a number that is
        not finite 500 `invalid coordinate`.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      requestBody:
        description: See above.
        content:
          application/json:
            schema:
              type: object
            example: {"Node": "n1", "Segment": "", "Coord": {"Vec": [0, 0, 0, 0, 0, 0, 0, 0], "Error": 1.5, "Adjustment": 0, "Height": 0.00001}}
      responses:
        "200":
          description: It is done; the answer is empty.
        "400":
          $ref: "#/components/responses/BadWrite"
        "404":
          description: The node is not in the catalog.
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/query:
    get:
      tags: [other]
      operationId: queryList
      summary: Prepared queries
      description: |
        All of them, by ID.
      parameters:
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: See above.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
              example: [{"Name": "primary", "Service": {"Service": "db", "Tags": ["!replica"]}}]
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"
    post:
      tags: [other]
      operationId: queryCreate
      summary: Create a prepared query
      description: |
        It lists the instances of `Service.Service` that are not critical, chosen by `OnlyPassing`,
        `IgnoreCheckIDs`, `Tags` (`!tag` excludes), `NodeMeta` and `ServiceMeta`. It needs a `Name` that no other
        has, or a `Session`, with which it ends. With `Template.Type` `name_prefix_match` it answers to every name
        that begins with its own. `Service.Near` and `DNS.TTL` are only stored: DNS does not serve queries. There
        are at most 1,024.

        Refused with 400: `Template.Regexp`, `${...}`, `Failover`, `Connect`, `Peer`, `SamenessGroup`. What else is
        wrong is answered with 500 `Invalid prepared query: ...`.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      requestBody:
        description: See above.
        content:
          application/json:
            schema:
              type: object
            example: {"Name": "primary", "Service": {"Service": "db", "Tags": ["!replica"]}}
      responses:
        "200":
          description: See above.
          content:
            application/json:
              schema:
                type: object
              example: {"ID": "8f246b77-f3e1-ff88-5b48-8ec93abf3e05"}
        "400":
          $ref: "#/components/responses/BadWrite"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/query/{query}:
    get:
      tags: [other]
      operationId: queryGet
      summary: A prepared query, or what it finds
      description: |
        By its ID, the query in an array of one. With `/explain` it stands in `Query`. With `/execute`, `Nodes` has
        entries of `/v1/health/service/` in a random order, at most `limit` (0 is all); that does not block.
      parameters:
        - $ref: "#/components/parameters/query"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/near"
        - $ref: "#/components/parameters/connect"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: See above.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                oneOf: [{"type": "object"}, {"type": "array", "items": {"type": "object"}}]
              example: {"Service": "db", "Nodes": [], "DNS": {"TTL": ""}, "Datacenter": "dc1", "Failovers": 0}
        "400":
          $ref: "#/components/responses/BadRead"
        "404":
          description: The text `Query not found`.
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"
    put:
      tags: [other]
      operationId: queryUpdate
      summary: Replace a prepared query
      description: |
        By its ID, with a body as for a new one. 500 if there is none.
      parameters:
        - $ref: "#/components/parameters/query"
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      requestBody:
        description: See above.
        content:
          application/json:
            schema:
              type: object
            example: {"Name": "primary", "Service": {"Service": "db", "Tags": ["!replica"]}}
      responses:
        "200":
          description: It is done; the answer is empty.
        "400":
          $ref: "#/components/responses/BadWrite"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/WriteFailed"
    delete:
      tags: [other]
      operationId: queryDelete
      summary: Delete a prepared query
      description: |
        By its ID. 500 if there is none.
      parameters:
        - $ref: "#/components/parameters/query"
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: It is done; the answer is empty.
        "400":
          $ref: "#/components/responses/BadWrite"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/agent/service/register:
    put:
      tags: [agent]
      operationId: agentServiceRegister
      summary: Register an instance of a service
      description: |
        It belongs to the host that sends this, whichever member it asks: see `node`. `Name`; `ID` (default the name),
        `Address` (default the host's), `Port`, `Tags`, `Meta`, `TaggedAddresses`, `Weights`, `EnableTagOverride`,
        `Kind`, `SocketPath`; `Check`, or several `Checks`, called `service:ID` or `service:ID:1` and so on unless
        they have a `CheckID`. What the host has under this ID is replaced. Its checks stay, and those that are
        registered again keep status and output, unless `replace-existing-checks` is given. A new instance displaces the
        failed instances at its address and port that the caller may deregister.

        `Connect.SidecarService` registers `ID-sidecar-proxy` too, of the kind `connect-proxy`, with an alias check; it is
        deregistered with the instance. It may have `Address`, `Port`, `Tags`, `Meta` and checks of its own. It is only
        listed: there is no service mesh, no port is chosen, and `Proxy` is not kept.

        Names and IDs are UTF-8 without control characters. An address is an IP address or a host name, without a port.

        A check has a `TTL`, or an `Interval` and `HTTP`, `TCP` or `GRPC`, or `AliasNode`, `AliasService`. It has the
        `Status` that it is given, else `critical`, until a heartbeat or a member that runs it says otherwise. Checks that
        would run a program are refused, unless `script-checks` is `keep`.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/replace-existing-checks"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      requestBody:
        description: See above.
        required: true
        content:
          application/json:
            schema:
              type: object
            example: {"Name": "web", "Port": 8080, "Check": {"TTL": "15s"}}
      responses:
        "200":
          description: It is done; the answer is empty.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
            X-Raftkv-Source:
              $ref: "#/components/headers/X-Raftkv-Source"
        "400":
          $ref: "#/components/responses/BadRegistration"
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/agent/service/deregister/{service}:
    put:
      tags: [agent]
      operationId: agentServiceDeregister
      summary: Take an instance out, with its checks
      description: |
        `service` is its ID, and may have slashes in it. Only what the host itself registered: for another one name
        its `node`.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/check-notes"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: It is done; the answer is empty.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
        "400":
          $ref: "#/components/responses/BadRegistration"
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "409":
          description: No check of the instance has the notes in `check-notes`; nothing was changed.
          headers:
            X-Raftkv-Outcome:
              $ref: "#/components/headers/X-Raftkv-Outcome"
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: "Not deregistered: no check of the instance has these notes"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/agent/service/maintenance/{service}:
    put:
      tags: [agent]
      operationId: agentServiceMaintenance
      summary: Begin or end the maintenance of an instance
      description: |
        While it lasts, the instance has a critical check `_service_maintenance:ID`.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/enable"
        - $ref: "#/components/parameters/reason"
        - $ref: "#/components/parameters/for"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: It is done; the answer is empty.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
        "400":
          $ref: "#/components/responses/BadRegistration"
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/agent/maintenance:
    put:
      tags: [agent]
      operationId: agentMaintenance
      summary: Begin or end the maintenance of the host
      description: |
        While it lasts, the host has a critical check `_node_maintenance`.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/enable"
        - $ref: "#/components/parameters/reason"
        - $ref: "#/components/parameters/for"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: It is done; the answer is empty.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
        "400":
          $ref: "#/components/responses/BadRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/catalog/maintenance/{service}:
    put:
      tags: [catalog]
      operationId: catalogMaintenance
      summary: Begin or end the maintenance of a whole service
      description: |
        While it lasts, each instance is shown with a critical check `_service_maintenance`, those that
        are registered later too. It begins only for a service that has an instance. Not in Consul.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/enable"
        - $ref: "#/components/parameters/reason"
        - $ref: "#/components/parameters/for"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: It is done; the answer is empty.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
        "400":
          $ref: "#/components/responses/BadRegistration"
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/agent/check/register:
    put:
      tags: [agent]
      operationId: agentCheckRegister
      summary: Register a check
      description: |
        `Name`, `CheckID` (default the name), `Notes`, `Status`; `ServiceID`, or it is the host's; what is looked at
        as in `/v1/agent/service/register`.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      requestBody:
        description: See above.
        required: true
        content:
          application/json:
            schema:
              type: object
            example: {"Name": "disk", "TTL": "60s"}
      responses:
        "200":
          description: It is done; the answer is empty.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
        "400":
          $ref: "#/components/responses/BadRegistration"
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/agent/check/deregister/{check}:
    put:
      tags: [agent]
      operationId: agentCheckDeregister
      summary: Take a check out
      description: |
        Of the host that asks.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/check"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: It is done; the answer is empty.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
        "400":
          $ref: "#/components/responses/BadRegistration"
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/agent/check/pass/{check}:
    put:
      tags: [agent]
      operationId: agentCheckPass
      summary: Say that a check with a TTL is passing
      description: |
        A heartbeat: the TTL begins anew, also when it is sent again with its `Idempotency-Key`. `note` becomes
        the output; while the status stays, the first new note at once, then one in five minutes.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/check"
        - $ref: "#/components/parameters/note"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: It is done; the answer is empty.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
            X-Raftkv-Source:
              $ref: "#/components/headers/X-Raftkv-Source"
        "400":
          $ref: "#/components/responses/BadRegistration"
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/agent/check/warn/{check}:
    put:
      tags: [agent]
      operationId: agentCheckWarn
      summary: Say that a check with a TTL is warning
      description: |
        A heartbeat: the TTL begins anew, also when it is sent again with its `Idempotency-Key`. `note` becomes
        the output; while the status stays, the first new note at once, then one in five minutes.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/check"
        - $ref: "#/components/parameters/note"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: It is done; the answer is empty.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
            X-Raftkv-Source:
              $ref: "#/components/headers/X-Raftkv-Source"
        "400":
          $ref: "#/components/responses/BadRegistration"
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/agent/check/fail/{check}:
    put:
      tags: [agent]
      operationId: agentCheckFail
      summary: Say that a check with a TTL is critical
      description: |
        A heartbeat: the TTL begins anew, also when it is sent again with its `Idempotency-Key`. `note` becomes
        the output; while the status stays, the first new note at once, then one in five minutes.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/check"
        - $ref: "#/components/parameters/note"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: It is done; the answer is empty.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
            X-Raftkv-Source:
              $ref: "#/components/headers/X-Raftkv-Source"
        "400":
          $ref: "#/components/responses/BadRegistration"
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/agent/check/update/{check}:
    put:
      tags: [agent]
      operationId: agentCheckUpdate
      summary: Say how a check with a TTL is
      description: |
        `Status` is `passing`, `warning` or `critical`. Of `Output` 4096 bytes are kept.
      parameters:
        - $ref: "#/components/parameters/Idempotency-Key"
        - $ref: "#/components/parameters/check"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      requestBody:
        description: See above.
        required: true
        content:
          application/json:
            schema:
              type: object
            example: {"Status": "passing", "Output": "ok"}
      responses:
        "200":
          description: It is done; the answer is empty.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
            X-Raftkv-Source:
              $ref: "#/components/headers/X-Raftkv-Source"
        "400":
          $ref: "#/components/responses/BadRegistration"
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "413":
          $ref: "#/components/responses/TooLarge"
        "422":
          $ref: "#/components/responses/TokenReused"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/RegistrationRefused"

  /v1/agent/services:
    get:
      tags: [agent]
      operationId: agentServices
      summary: What the host has registered
      description: |
        By ID. `consul` is in the catalog only.
      parameters:
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          content:
            application/json:
              schema:
                type: object
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/agent/service/{service}:
    get:
      tags: [agent]
      operationId: agentService
      summary: One instance of the host
      description: |
        With `ContentHash`, which changes with it.
      parameters:
        - $ref: "#/components/parameters/hash"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          content:
            application/json:
              schema:
                type: object
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/agent/checks:
    get:
      tags: [agent]
      operationId: agentChecks
      summary: The checks that the host has registered
      description: |
        By ID. `serfHealth` is in the catalog only.
      parameters:
        - $ref: "#/components/parameters/filter"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          content:
            application/json:
              schema:
                type: object
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/agent/health/service/id/{service}:
    get:
      tags: [agent]
      operationId: agentHealthId
      summary: How an instance of the host is
      description: |
        By the worst of its checks and of those of the host itself, in the status too: 200 passing, 429 warning, 503
        critical or in maintenance. `X-Consul-Reason` has the word.
      parameters:
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/format"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          content:
            application/json:
              schema:
                type: object
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "503":
          description: It is critical, or in maintenance.
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/agent/health/service/name/{service}:
    get:
      tags: [agent]
      operationId: agentHealthName
      summary: How the host's instances of a service are
      description: |
        As with an ID, by the worst of them.
      parameters:
        - $ref: "#/components/parameters/service"
        - $ref: "#/components/parameters/format"
        - $ref: "#/components/parameters/node"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: What was asked for.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Nothing"
        "404":
          $ref: "#/components/responses/UnknownRegistration"
        "503":
          description: It is critical, or in maintenance.
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/status/leader:
    get:
      tags: [status]
      operationId: statusLeader
      summary: The leader's peer address
      description: As this node knows it; the empty string while there is none. Never an error.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The address, as a JSON string.
          content:
            application/json:
              schema:
                type: string
              examples:
                known:
                  value: 127.0.0.1:8300
                none:
                  value: ""
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"

  /v1/status/peers:
    get:
      tags: [status]
      operationId: statusPeers
      summary: The peer addresses of all members
      description: Voters and learners, the leader among them.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The addresses.
          content:
            application/json:
              schema:
                type: array
                items:
                  type: string
              example: ["127.0.0.1:8300", "127.0.0.2:8300", "127.0.0.3:8300"]
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"

  /v1/status/node:
    get:
      tags: [status]
      operationId: statusNode
      summary: This node's view of itself and its cluster
      description: Our own. Answered from memory, with or without a leader.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The view.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Node"
              example: {"node": "node1", "id": 5274108137266081, "cluster_id": "00112233445566778899aabbccddeeff", "datacenter": "dc1", "version": "0.1.0", "role": "follower", "term": 3, "tls": {"client": "off", "peer": "off", "client_certs": "off", "expires": ""}, "acl": {"enabled": true, "default_policy": "deny"}, "leader": "node2", "leader_id": 812236071938574, "leader_peer_address": "127.0.0.2:8300", "leader_contact_age_ms": 12, "commit_index": 41, "last_applied": 41, "last_index": 43, "durable_index": 43, "ready": true, "not_ready_reason": "", "alive": true, "not_alive_reason": "", "disk_nearly_full": false, "state_size": 4096, "max_state_size": 335544320, "max_state_size_member": "node3", "differs_at": 0, "feature_level": 1, "feature_level_max": 2}
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"

  /v1/status/stages:
    get:
      tags: [status]
      operationId: statusStages
      summary: Where the time of this node's requests goes
      description: |
        Our own. What the node measures of itself, since its start and of the last 30 to 60 seconds:
        how long each stage of a request took, how large batches were, how busy each thread was.
        Answered from memory, with or without a leader. Counters only grow: who reads twice has what
        came in between. What is measured may become more with a version; names stay.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The measures, by name.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Stages"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"

  /metrics:
    get:
      tags: [status]
      operationId: metrics
      summary: This node's metrics, for Prometheus
      description: Our own. Answered from memory, with or without a leader. docs/operations/monitoring.md lists them.
      parameters:
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The metrics.
          content:
            text/plain; version=0.0.4; charset=utf-8:
              schema:
                type: string
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"

  /v1/agent/metrics:
    get:
      tags: [status]
      operationId: agentMetrics
      summary: This node's metrics
      description: |
        With `format=prometheus` the same as `/metrics`. Otherwise the same metrics in the shape of Consul's
        JSON. The names are our own, and counters and samples are of all the time since the start.
      parameters:
        - $ref: "#/components/parameters/format"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The metrics.
          content:
            application/json:
              schema:
                type: object
                required: [Timestamp, Gauges, Points, Counters, Samples]
            text/plain; version=0.0.4; charset=utf-8:
              schema:
                type: string
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"

  /v1/cluster/members:
    get:
      tags: [status]
      operationId: clusterMembers
      summary: The members of the cluster
      description: |
        Our own. The configuration as this node has it; on the leader with the progress of every
        member that it has heard from. With `consistent`, the leader's answer, whoever is asked.
      parameters:
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The members, by ascending id.
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: "#/components/schemas/Member"
              example: [{"id": 812236071938574, "name": "node2", "peer_address": "127.0.0.2:8300", "client_address": "127.0.0.2:8500", "role": "voter", "seen": true}, {"id": 5274108137266081, "name": "node1", "peer_address": "127.0.0.1:8300", "client_address": "127.0.0.1:8500", "role": "learner", "seen": true, "match_index": 81244, "last_index": 120310, "progress": "matching 81,244 of 120,310", "commit_index": 41, "last_applied": 41, "contact_age_ms": 12}]
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/OtherDatacenter"
    post:
      tags: [operator]
      operationId: clusterMemberAdd
      summary: Add a member
      description: |
        Our own. The member is a learner at first: it gets the log and votes in nothing. Once it has
        caught up (its last round of catching up was shorter than an election timeout) it becomes a
        voter by itself, through a joint configuration; with `learner` it stays one. Answers when the
        learner is in the committed configuration; the rest shows in the list of members.
        
        Any node may be asked: the leader does it. One change is in flight at a time.
      parameters:
        - $ref: "#/components/parameters/cas"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/NewMember"
            example: {"name": "n4", "peer_address": "10.0.0.4:8300"}
      responses:
        "200":
          $ref: "#/components/responses/Changed"
        "400":
          $ref: "#/components/responses/BadChange"
        "404":
          $ref: "#/components/responses/UnknownMember"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "409":
          $ref: "#/components/responses/ChangeRefused"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/cluster/members/replace:
    post:
      tags: [operator]
      operationId: clusterMembersReplace
      summary: Replace members by new ones
      description: |
        Our own. One replacement, or an array of up to 9. Each new member comes as a learner; when all
        have caught up, they get their votes and the old ones go, in one joint configuration, so that the
        cluster never has fewer voters than before. Name and peer address may be those of the old
        one: that is how a node whose disk was lost comes back.
      parameters:
        - $ref: "#/components/parameters/cas"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Replacement"
            example: {"old": "n3", "name": "n3", "peer_address": "10.0.0.3:8300"}
      responses:
        "200":
          $ref: "#/components/responses/Changed"
        "400":
          $ref: "#/components/responses/BadChange"
        "404":
          $ref: "#/components/responses/UnknownMember"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "409":
          $ref: "#/components/responses/ChangeRefused"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/cluster/members/repair:
    post:
      tags: [operator]
      operationId: clusterMembersRepair
      summary: Make a replica anew that differs
      description: |
        Our own. For a member whose state was found to differ from the others' (`differs_at` in the list of
        members): it gives up its log and its state, and is sent them again by the leader; until then it
        goes on refusing. Answers when the leader has taken it up; the list of members shows the end.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Repair"
            example: {"name": "n3"}
      responses:
        "200":
          $ref: "#/components/responses/Changed"
        "400":
          $ref: "#/components/responses/BadChange"
        "404":
          $ref: "#/components/responses/UnknownMember"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "409":
          $ref: "#/components/responses/ChangeRefused"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/cluster/members/{member}:
    patch:
      tags: [operator]
      operationId: clusterMemberPromote
      summary: Give a learner its vote, or tell where a member is now
      description: |
        Our own. With `role`: refused as long as it has not caught up; answers when the joint configuration is
        left. With `peer_address`: the member has come up there with its data directory, and waits; refused as
        long as it answers at its old address.
      parameters:
        - $ref: "#/components/parameters/member"
        - $ref: "#/components/parameters/cas"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Promotion"
            example: {"role": "voter"}
      responses:
        "200":
          $ref: "#/components/responses/Changed"
        "400":
          $ref: "#/components/responses/BadChange"
        "404":
          $ref: "#/components/responses/UnknownMember"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "409":
          $ref: "#/components/responses/ChangeRefused"
        "500":
          $ref: "#/components/responses/WriteFailed"
    delete:
      tags: [operator]
      operationId: clusterMemberRemove
      summary: Remove a member
      description: |
        Our own. A voter, the leader too, goes through a joint configuration, and only if the voters that
        remain and answer are a majority of those that remain; a learner goes at once, which also gives
        up a change that waits for it.
      parameters:
        - $ref: "#/components/parameters/member"
        - $ref: "#/components/parameters/cas"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          $ref: "#/components/responses/Changed"
        "400":
          $ref: "#/components/responses/BadChange"
        "404":
          $ref: "#/components/responses/UnknownMember"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "409":
          $ref: "#/components/responses/ChangeRefused"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/operator/raft/configuration:
    get:
      tags: [operator]
      operationId: operatorRaftConfiguration
      summary: The Raft configuration
      description: |
        The leader answers; with `stale`, the node that is asked. `Index` is that of the configuration.
      parameters:
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: The servers.
          content:
            application/json:
              schema:
                type: object
              example: {"Servers": [{"ID": "64508096380874", "Node": "n1", "Address": "127.0.0.1:8300", "Leader": true, "ProtocolVersion": "3", "Voter": true, "LastIndex": 10}], "Index": 1}
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/operator/raft/transfer-leader:
    post:
      tags: [operator]
      operationId: operatorTransferLeader
      summary: Hand leadership over
      description: |
        To the voter that `id` names (id or name), else to the one that is furthest. Answers once the new
        leader is known.
      parameters:
        - $ref: "#/components/parameters/id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                type: object
              example: {"Success": true}
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/operator/raft/peer:
    delete:
      tags: [operator]
      operationId: operatorRemovePeer
      summary: Remove a member
      description: |
        By id (or name) or by peer address; as DELETE /v1/cluster/members/{member}.
      parameters:
        - $ref: "#/components/parameters/id"
        - $ref: "#/components/parameters/address"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: Gone; no body.
        "400":
          $ref: "#/components/responses/BadChange"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/operator/autopilot/configuration:
    get:
      tags: [operator]
      operationId: operatorAutopilotConfiguration
      summary: What autopilot is set to
      description: |
        It is no setting here: dead members stay until somebody removes them, and a learner votes as soon
        as it has caught up. LastContactThreshold is `election-timeout`.
      parameters:
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: What holds, from any node.
          content:
            application/json:
              schema:
                type: object
              example: {"CleanupDeadServers": false, "LastContactThreshold": "400ms", "MaxTrailingLogs": 0, "MinQuorum": 0, "ServerStabilizationTime": "0s", "RedundancyZoneTag": "", "DisableUpgradeMigration": false, "UpgradeVersionTag": "", "CreateIndex": 1, "ModifyIndex": 1}
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
    put:
      tags: [operator]
      operationId: operatorAutopilotConfigure
      summary: Ask for what holds
      description: |
        Taken, and answered `true`, when every member of the body that autopilot knows says what holds
        anyway; members that are missing ask for nothing. Anything else is refused by name, because it
        would not be done. `cas` other than ModifyIndex: `false`.
      parameters:
        - $ref: "#/components/parameters/cas"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
            example: {"CleanupDeadServers": false}
      responses:
        "200":
          description: It holds; or `cas` did not.
          content:
            application/json:
              schema:
                type: boolean
              example: true
        "400":
          description: It would be a change, or is no JSON object.
          headers:
            X-Raftkv-Outcome:
              $ref: "#/components/headers/X-Raftkv-Outcome"
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: 'The autopilot configuration cannot be changed: "CleanupDeadServers":false'
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/operator/autopilot/health:
    get:
      tags: [operator]
      operationId: operatorAutopilotHealth
      summary: Who answers the leader
      description: |
        Healthy is who answered within an election timeout; FailureTolerance, how many more voters may
        fail.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: All answer.
          content:
            application/json:
              schema:
                type: object
              example: {"Healthy": true, "FailureTolerance": 0, "Servers": [{"ID": "64508096380874", "Name": "n1", "Address": "127.0.0.1:8300", "SerfStatus": "alive", "Version": "0.1.0", "Leader": true, "Voter": true, "LastContact": "0s", "LastTerm": 1, "LastIndex": 10, "Healthy": true, "StableSince": "2026-01-31T08:46:28Z"}]}
        "429":
          description: Some do not; the same body.
          content:
            application/json:
              schema:
                type: object
              example: {"Healthy": false, "FailureTolerance": 0, "Servers": [{"ID": "64508096380874", "Name": "n1", "Address": "127.0.0.1:8300", "SerfStatus": "alive", "Version": "0.1.0", "Leader": true, "Voter": true, "LastContact": "0s", "LastTerm": 1, "LastIndex": 10, "Healthy": true, "StableSince": "2026-01-31T08:46:28Z"}]}
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/operator/autopilot/state:
    get:
      tags: [operator]
      operationId: operatorAutopilotState
      summary: The same, by id
      description: |
        Status is leader, voter, staging (a learner that will vote) or non-voter.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
      responses:
        "200":
          description: All answer.
          content:
            application/json:
              schema:
                type: object
              example: {"Healthy": true, "FailureTolerance": 0, "OptimisticFailureTolerance": 0, "Servers": {"64508096380874": {"ID": "64508096380874", "Name": "n1", "Address": "127.0.0.1:8300", "NodeStatus": "alive", "Version": "0.1.0", "LastContact": "0s", "LastTerm": 1, "LastIndex": 10, "Healthy": true, "StableSince": "2026-01-31T08:46:28Z", "ReadReplica": false, "Status": "leader", "Meta": null, "NodeType": "voter"}}, "Leader": "64508096380874", "Voters": ["64508096380874"]}
        "429":
          description: Some do not; the same body.
          content:
            application/json:
              schema:
                type: object
              example: {"Healthy": false}
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "500":
          $ref: "#/components/responses/WriteFailed"

  /v1/operator/usage:
    get:
      tags: [operator]
      operationId: operatorUsage
      summary: How much the catalog holds
      description: |
        Nodes, names of services and their instances, the cluster's own members and their service `consul` counted.
      parameters:
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
        - $ref: "#/components/parameters/index"
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
      responses:
        "200":
          description: The figures of this datacenter.
          headers:
            X-Consul-Index:
              $ref: "#/components/headers/X-Consul-Index"
          content:
            application/json:
              schema:
                type: object
              example: {"Usage": {"dc1": {"Nodes": 4, "Services": 2, "ServiceInstances": 5}}, "Index": 9, "KnownLeader": true}
        "400":
          $ref: "#/components/responses/BadRead"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "429":
          $ref: "#/components/responses/Busy"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/acl/bootstrap:
    put:
      tags: [acl]
      operationId: aclBootstrap
      summary: Make the first token, which may do everything
      description: |
        Once; again only with the refusal's reset index in `acl-bootstrap-reset` in the leader's data directory.
      parameters:
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/insecure-peers"
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Bootstrap"
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Token"
        "400":
          $ref: "#/components/responses/BadWrite"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "500":
          $ref: "#/components/responses/AclInvalid"

  /v1/acl/token:
    put:
      tags: [acl]
      operationId: aclTokenCreate
      summary: Make a token
      parameters:
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Token"
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Token"
        "400":
          $ref: "#/components/responses/BadWrite"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "500":
          $ref: "#/components/responses/AclInvalid"

  /v1/acl/token/{accessor}:
    get:
      tags: [acl]
      operationId: aclTokenRead
      summary: Read a token
      parameters:
        - $ref: "#/components/parameters/accessor"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
      responses:
        "200":
          description: As it is now.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Token"
        "400":
          $ref: "#/components/responses/BadRead"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "404":
          $ref: "#/components/responses/AclMissing"
        "500":
          $ref: "#/components/responses/ReadFailed"
    put:
      tags: [acl]
      operationId: aclTokenUpdate
      summary: Replace a token
      parameters:
        - $ref: "#/components/parameters/accessor"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Token"
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Token"
        "400":
          $ref: "#/components/responses/BadWrite"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "404":
          $ref: "#/components/responses/AclMissing"
        "500":
          $ref: "#/components/responses/AclInvalid"
    delete:
      tags: [acl]
      operationId: aclTokenDelete
      summary: Delete a token
      parameters:
        - $ref: "#/components/parameters/accessor"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                type: boolean
        "400":
          $ref: "#/components/responses/BadWrite"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "404":
          $ref: "#/components/responses/AclMissing"
        "500":
          $ref: "#/components/responses/AclInvalid"

  /v1/acl/tokens:
    get:
      tags: [acl]
      operationId: aclTokenList
      summary: All tokens
      parameters:
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
      responses:
        "200":
          description: As it is now.
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: "#/components/schemas/Token"
        "400":
          $ref: "#/components/responses/BadRead"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/acl/policy:
    put:
      tags: [acl]
      operationId: aclPolicyCreate
      summary: Make a policy
      parameters:
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Policy"
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Policy"
        "400":
          $ref: "#/components/responses/BadWrite"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "500":
          $ref: "#/components/responses/AclInvalid"

  /v1/acl/policy/{policy}:
    get:
      tags: [acl]
      operationId: aclPolicyRead
      summary: Read a policy
      parameters:
        - $ref: "#/components/parameters/policy"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
      responses:
        "200":
          description: As it is now.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Policy"
        "400":
          $ref: "#/components/responses/BadRead"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "404":
          $ref: "#/components/responses/AclMissing"
        "500":
          $ref: "#/components/responses/ReadFailed"
    put:
      tags: [acl]
      operationId: aclPolicyUpdate
      summary: Replace a policy
      parameters:
        - $ref: "#/components/parameters/policy"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
      requestBody:
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Policy"
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Policy"
        "400":
          $ref: "#/components/responses/BadWrite"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "404":
          $ref: "#/components/responses/AclMissing"
        "500":
          $ref: "#/components/responses/AclInvalid"
    delete:
      tags: [acl]
      operationId: aclPolicyDelete
      summary: Delete a policy
      parameters:
        - $ref: "#/components/parameters/policy"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                type: boolean
        "400":
          $ref: "#/components/responses/BadWrite"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "404":
          $ref: "#/components/responses/AclMissing"
        "500":
          $ref: "#/components/responses/AclInvalid"

  /v1/acl/policies:
    get:
      tags: [acl]
      operationId: aclPolicyList
      summary: All policies
      parameters:
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
      responses:
        "200":
          description: As it is now.
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: "#/components/schemas/Policy"
        "400":
          $ref: "#/components/responses/BadRead"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/acl/token/self:
    get:
      tags: [acl]
      operationId: aclTokenSelf
      summary: The request's own token
      parameters:
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
      responses:
        "200":
          description: As it is now.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Token"
        "400":
          $ref: "#/components/responses/BadRead"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/acl/policy/name/{policy-name}:
    get:
      tags: [acl]
      operationId: aclPolicyReadByName
      summary: Read a policy by its name
      parameters:
        - $ref: "#/components/parameters/policy-name"
        - $ref: "#/components/parameters/dc"
        - $ref: "#/components/parameters/token"
        - $ref: "#/components/parameters/ns"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/peer"
        - $ref: "#/components/parameters/sameness-group"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/consistent"
        - $ref: "#/components/parameters/leader"
        - $ref: "#/components/parameters/cached"
        - $ref: "#/components/parameters/max_stale"
      responses:
        "200":
          description: As it is now.
          content:
            application/json:
              schema:
                $ref: "#/components/schemas/Policy"
        "400":
          $ref: "#/components/responses/BadRead"
        "401":
          $ref: "#/components/responses/AclDisabled"
        "403":
          $ref: "#/components/responses/Denied"
        "404":
          $ref: "#/components/responses/AclMissing"
        "500":
          $ref: "#/components/responses/ReadFailed"

  /v1/acl/{path}:
    get:
      tags: [other]
      operationId: aclGet
      summary: Not supported
      parameters:
        - $ref: "#/components/parameters/path"
      responses:
        "400":
          description: There are no roles, auth methods, binding rules or agent tokens.
        "410":
          description: A path of the legacy ACL system.
        "401":
          $ref: "#/components/responses/AclDisabled"
    put:
      tags: [other]
      operationId: aclPut
      summary: Not supported
      parameters:
        - $ref: "#/components/parameters/path"
      responses:
        "400":
          description: There are no roles, auth methods, binding rules or agent tokens.
        "410":
          description: A path of the legacy ACL system.
        "401":
          $ref: "#/components/responses/AclDisabled"
    post:
      tags: [other]
      operationId: aclPost
      summary: Not supported
      parameters:
        - $ref: "#/components/parameters/path"
      responses:
        "400":
          description: There are no roles, auth methods, binding rules or agent tokens.
        "410":
          description: A path of the legacy ACL system.
        "401":
          $ref: "#/components/responses/AclDisabled"
    delete:
      tags: [other]
      operationId: aclDelete
      summary: Not supported
      parameters:
        - $ref: "#/components/parameters/path"
      responses:
        "400":
          description: There are no roles, auth methods, binding rules or agent tokens.
        "410":
          description: A path of the legacy ACL system.
        "401":
          $ref: "#/components/responses/AclDisabled"

  /v1/agent/token/{path}:
    put:
      tags: [other]
      operationId: agentTokenPut
      summary: Not supported
      parameters:
        - $ref: "#/components/parameters/path"
      responses:
        "400":
          description: There are no roles, auth methods, binding rules or agent tokens.
        "410":
          description: A path of the legacy ACL system.
        "401":
          $ref: "#/components/responses/AclDisabled"

  /healthz:
    get:
      tags: [health]
      operationId: healthz
      summary: Is this process alive?
      description: Our own. 503 when one of its loops has not turned within its bound; restart it then.
      responses:
        "200":
          description: Alive.
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: ok
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "503":
          description: Stuck; the text says where.
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: the disk loop has not turned for 3000 ms

  /readyz:
    get:
      tags: [health]
      operationId: readyz
      summary: Would this node serve a linearizable read now?
      description: Our own. 503 with the reason when not; send clients to another node then.
      responses:
        "200":
          description: Ready.
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: ready
        "405":
          $ref: "#/components/responses/MethodNotAllowed"
        "503":
          description: Not ready; the text says why.
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: no leader is known

  /ui/{path}:
    get:
      tags: [other]
      operationId: ui
      summary: The web page
      description: The page at `/ui/`, and its files. They hold no data and need no token.
      parameters:
        - $ref: "#/components/parameters/path"
      responses:
        "200":
          description: The file, with an `ETag` and a `Content-Security-Policy`.
        "301":
          description: From `/ui` to `/ui/`.
        "304":
          description: The file is the one that `If-None-Match` names.
        "404":
          description: No such file.
        "405":
          $ref: "#/components/responses/MethodNotAllowed"

  /:
    get:
      tags: [other]
      operationId: root
      summary: A greeting
      description: Something short with status 200, for checks that poll the root.
      responses:
        "200":
          description: The program and its version.
          content:
            text/plain; charset=utf-8:
              schema:
                type: string
              example: "RaftKV 0.1.0\n"
        "405":
          $ref: "#/components/responses/MethodNotAllowed"

components:
  parameters:
    Idempotency-Key:
      name: Idempotency-Key
      in: header
      description: |
        The write is done once, however often it is sent under this token, to whichever node; each time
        with the first answer. 1 to 128 printable characters without blanks.
      schema:
        type: string
        minLength: 1
        maxLength: 128
      example: 5f0c2d6e-order-1138
    key:
      name: key
      in: path
      required: true
      description: |
        The rest of the path: any bytes, slashes included, escaped with `%` where HTTP asks for it
        and decoded exactly once (`%252F` is the key `%2F`; `+` is a plus). Leading slashes are
        dropped, escaped ones too, all else is kept: `//`, `..` and a trailing slash are ordinary bytes.
        To delete all keys, nothing may stand here: slashes alone are a 400 then. Byte order
        everywhere. Control bytes (0x00 to 0x1f, 0x7f) are refused. At most max-key-size bytes
        (4096 by default). Empty: the prefix of everything, with `recurse` or `keys` only.
      schema:
        type: string
      example: feature/x
    wan:
      name: wan
      in: query
      description: Names as across datacenters, NODE.DATACENTER.
      allowEmptyValue: true
      schema:
        type: boolean
    node:
      name: node
      in: query
      description: Whose it is, 1 to 255 bytes. Without it the host is known by its address, behind `trusted-proxies` by that in `X-Forwarded-For`; on the machine of a member it is that member's node.
      schema:
        type: string
    event:
      name: event
      in: path
      required: true
      description: The name of an event.
      schema:
        type: string
    query:
      name: query
      in: path
      required: true
      description: The ID or name of a prepared query, or that and `/execute` or `/explain`.
      schema:
        type: string
    accessor:
      name: accessor
      in: path
      required: true
      description: A token's AccessorID.
      schema:
        type: string
    policy:
      name: policy
      in: path
      required: true
      description: A policy's ID.
      schema:
        type: string
    policy-name:
      name: policy-name
      in: path
      required: true
      description: A policy's name.
      schema:
        type: string
    keep-tokens:
      name: keep-tokens
      in: query
      description: |
        Our own. The cluster keeps its ACL tokens and policies; those of the backup are ignored. Needs feature
        level 5 on every member.
      schema:
        type: boolean
    insecure-peers:
      name: insecure-peers
      in: query
      description: Our own. Bootstrap although peer-tls is not `require`.
      schema:
        type: boolean
    member-address:
      name: member-address
      in: path
      required: true
      description: Where a member's peer side is, HOST or HOST:PORT.
      schema:
        type: string
    gateway:
      name: gateway
      in: path
      required: true
      description: The name of a gateway.
      schema:
        type: string
    check:
      name: check
      in: path
      required: true
      description: The ID of a check; it may have slashes in it.
      schema:
        type: string
    enable:
      name: enable
      in: query
      description: Whether it begins (`true`) or ends (`false`).
      schema:
        type: string
    reason:
      name: reason
      in: query
      description: Why; the notes of its check.
      schema:
        type: string
    for:
      name: for
      in: query
      description: |
        The maintenance ends by itself after so long, a Go duration from `1ms` to `87600h`, in cluster time.
        It replaces one that is under way.
      schema:
        $ref: "#/components/schemas/Duration"
      example: 30m
    note:
      name: note
      in: query
      description: What the check has to say.
      schema:
        type: string
    check-notes:
      name: check-notes
      in: query
      description: |
        Deregister the instance only if one of its checks has exactly these `Notes` (1 to 4096 bytes). A client that
        registers with unique notes cannot remove its replacement by mistake. Needs feature level 5. During an upgrade,
        a member of an older version ignores the parameter and deregisters the instance.
      schema:
        type: string
    format:
      name: format
      in: query
      description: With `text` a health is the bare word; with `prometheus` metrics are in its text format.
      schema:
        type: string
    replace-existing-checks:
      name: replace-existing-checks
      in: query
      description: The instance's other checks are taken out.
      schema:
        type: boolean
    name:
      name: name
      in: query
      description: Only events of this name.
      schema:
        type: string
    service_in_query:
      name: service
      in: query
      description: A regular expression for the name of a service.
      schema:
        type: string
    hash:
      name: hash
      in: query
      description: Wait while this is the `ContentHash`, at most for `wait`.
      schema:
        type: string
    connect:
      name: connect
      in: query
      description: Only instances in a service mesh, of which there are none.
      schema:
        type: boolean
    near:
      name: near
      in: query
      description: A node's name. All are equally near, the order stays.
      schema:
        type: string
    node-meta:
      name: node-meta
      in: query
      description: Only nodes with this metadata, KEY:VALUE. Of several they have all.
      schema:
        type: string
    filter:
      name: filter
      in: query
      description: |
        Which items are wanted, such as `Service.Meta.version == 2 and "prod" in Service.Tags`, in Consul's grammar:
        `SELECTOR == VALUE`, `!=`, `VALUE [not] in SELECTOR`, `SELECTOR [not] contains VALUE`,
        `SELECTOR [not] matches REGEXP`, `SELECTOR is [not] empty`, joined by `and`, `or`, `not` and parentheses.
        Selectors are the members of an item; through a list any element will do. Regular expressions are those of
        RE2 without named groups and Unicode classes. A fault is a 400 that says where it is.
      schema:
        type: string
    tag:
      name: tag
      in: query
      description: Only instances with this tag, in letters of either case. `consul` has none.
      schema:
        type: string
    passing:
      name: passing
      in: query
      description: Only instances of which every check passes, those of the node too. `0` and `false` mean off.
      allowEmptyValue: true
      schema:
        type: boolean
    service:
      name: service
      in: path
      required: true
      description: The name of a service.
      schema:
        type: string
    state:
      name: state
      in: path
      required: true
      description: The state of a check, or `any`.
      schema:
        type: string
    since:
      name: since
      in: query
      description: |
        Where to go on: the last id that was seen, or the X-Consul-Index of a listing. The header
        `Last-Event-ID` wins over it. 0: from a listing of everything.
      schema:
        type: string
      example: "42.1"
    session:
      name: session
      in: path
      required: true
      description: The id of a session.
      schema:
        type: string
      example: d9e8c5b2-7a41-4f0e-9c3b-6a1f2e8d7c50
    node-name:
      name: node-name
      in: path
      required: true
      description: The name of a node.
      schema:
        type: string
      example: node1
    exact:
      name: exact
      in: query
      description: The session ends after one TTL, not two.
      allowEmptyValue: true
      schema:
        type: boolean
    member:
      name: member
      in: path
      required: true
      description: The name of a member, or its id in digits.
      schema:
        type: string
      example: n3
    id:
      name: id
      in: query
      description: The id of a member in digits, or its name.
      schema:
        type: string
    address:
      name: address
      in: query
      description: The peer address of a member.
      schema:
        type: string
      example: 10.0.0.3:8300
    path:
      name: path
      in: path
      required: true
      description: Anything.
      schema:
        type: string
      example: list
    raw:
      name: raw
      in: query
      description: The value's bytes as they are, not JSON. Ignored with `recurse` and `keys`.
      allowEmptyValue: true
      schema:
        type: boolean
    recurse:
      name: recurse
      in: query
      description: All keys that begin with `key`. On DELETE not together with `cas`.
      allowEmptyValue: true
      schema:
        type: boolean
    keys:
      name: keys
      in: query
      description: The names of all keys that begin with `key`.
      allowEmptyValue: true
      schema:
        type: boolean
    separator:
      name: separator
      in: query
      description: With `keys`, cut names behind it. One or more bytes; empty counts as absent.
      schema:
        type: string
      example: /
    seperator:
      name: seperator
      in: query
      deprecated: true
      description: An old misspelling of `separator`, which wins.
      schema:
        type: string
    limit:
      name: limit
      in: query
      description: At most so many elements of a listing, 1 to 10000.
      schema:
        type: integer
        minimum: 1
        maximum: 10000
    start-after:
      name: start-after
      in: query
      description: |
        Only elements of a listing that follow this one in byte order. With `separator`, a group that
        it is in counts as listed.
      schema:
        type: string
      example: foo/b
    flags:
      name: flags
      in: query
      description: A number to keep beside the value, for the client's own use.
      schema:
        $ref: "#/components/schemas/Unsigned"
      example: 42
    cas:
      name: cas
      in: query
      description: |
        Write only if ModifyIndex is this. 0: only if there is no such key. On DELETE, 0 never
        deletes. The answer is `false` when it did not hold.
      schema:
        $ref: "#/components/schemas/Unsigned"
      example: 9
    acquire:
      name: acquire
      in: query
      description: The id of a session that takes the lock; not together with `cas` or `release`.
      schema:
        type: string
    release:
      name: release
      in: query
      description: The id of the session that gives the lock back; not together with `cas` or `acquire`.
      schema:
        type: string
    ttl:
      name: ttl
      in: query
      description: |
        How long the key lives, a Go duration from `1ms` to `87600h`; rounded up to a millisecond.
        Not with `acquire` or `release`: a lock lives as long as its session.
      schema:
        $ref: "#/components/schemas/Duration"
      example: 30s
    rename:
      name: rename
      in: query
      description: |
        The key's new name. The request has no body then, and none of `flags`, `ttl`, `acquire` and
        `release`.
      schema:
        type: string
      example: app/colour
    stale:
      name: stale
      in: query
      description: Answer from what this node has; `X-Consul-Lastcontact` says how old it may be. No effect on writes.
      allowEmptyValue: true
      schema:
        type: boolean
    consistent:
      name: consistent
      in: query
      description: Linearizable by a round to a majority, even where leases are the default. No effect on writes.
      allowEmptyValue: true
      schema:
        type: boolean
    leader:
      name: leader
      in: query
      description: The default; accepted because clients send it.
      allowEmptyValue: true
      schema:
        type: boolean
    cached:
      name: cached
      in: query
      description: Accepted; there is no cache, and `X-Cache` says MISS.
      allowEmptyValue: true
      schema:
        type: boolean
    max_stale:
      name: max_stale
      in: query
      description: |
        As `stale`, but if this node has not heard from a leader for longer, the read is
        linearizable. A Go duration; 0 is no bound.
      schema:
        $ref: "#/components/schemas/Duration"
      example: 2s
    index:
      name: index
      in: query
      description: |
        A blocking query: the answer comes when X-Consul-Index is above this number, or when
        `wait` is over, then with what is there and an unchanged index. A key wakes by its own
        changes and its deletion, a listing by those of all keys with the prefix, a key that is not
        there by being made. A write that changes nothing wakes nobody. An index that lies ahead
        waits until it is passed. Absent, empty or 0: an answer at once. A node without a leader for
        six election timeouts answers 500 `No cluster leader`, but for `stale`. No effect on writes.
      schema:
        $ref: "#/components/schemas/Unsigned"
      example: 42
    wait:
      name: wait
      in: query
      description: |
        How long `index` may wait, to the millisecond: 5 minutes if absent, empty, 0 or negative, 10
        minutes at most. Up to a sixteenth is added at random to waits longer than a second, so that
        those who began together do not all come back together. Without `index` it has no effect.
      schema:
        $ref: "#/components/schemas/Duration"
      example: 60000ms
    pretty:
      name: pretty
      in: query
      description: Indent JSON by four spaces and end it with a newline.
      allowEmptyValue: true
      schema:
        type: boolean
    dc:
      name: dc
      in: query
      description: This cluster's datacenter, or empty; another is 500 `No path to datacenter`.
      schema:
        type: string
      example: dc1
    token:
      name: token
      in: query
      description: A token's secret; else X-Consul-Token counts, else a Bearer in Authorization. Ignored with acl = off.
      schema:
        type: string
    ns:
      name: ns
      in: query
      description: Empty or `default`; there is one namespace.
      schema:
        type: string
    partition:
      name: partition
      in: query
      description: Empty or `default`.
      schema:
        type: string
    peer:
      name: peer
      in: query
      description: Empty or `default`. The lists of `catalog` and `health` take any other too, and are empty then.
      schema:
        type: string
    sameness-group:
      name: sameness-group
      in: query
      description: Empty or `default`.
      schema:
        type: string

  headers:
    X-Raftkv-Continue-After:
      description: |
        More follows: the value of `start-after`, escaped for a URL, that goes on there. Absent on the
        last page, and without `limit`.
      schema:
        type: string
      example: foo%2Fb
    X-Raftkv-Source:
      description: |
        Only with `node`: the address that the request came from, or that a trusted proxy named. A client whose
        address has changed registers again to move its node.
      schema:
        type: string
      example: 10.0.0.7
    X-Raftkv-Fence:
      description: |
        Our own. Of `acquire` that answers `true`: the index at which this holder took the lock. It
        rises from holder to holder, across deletions of the key too.
      schema:
        $ref: "#/components/schemas/Unsigned"
    X-Consul-Index:
      description: On reads see the answer; on writes the key's ModifyIndex afterwards, the next cas. At least 1.
      schema:
        $ref: "#/components/schemas/Unsigned"
      example: 9
    X-Consul-Knownleader:
      description: Whether this node knows a leader.
      schema:
        type: string
        enum: ["true", "false"]
    X-Consul-Lastcontact:
      description: Milliseconds since this node heard from its leader; 0 on the leader, 9223372036854 if never.
      schema:
        $ref: "#/components/schemas/Unsigned"
      example: 0
    X-Consul-Default-Acl-Policy:
      description: On every answer.
      schema:
        type: string
        enum: [allow, deny]
    Vary:
      description: On every answer.
      schema:
        type: string
        enum: [Accept-Encoding]
    X-Cache:
      description: Only when `cached` was asked for.
      schema:
        type: string
        enum: [MISS]
    X-Content-Type-Options:
      description: Only with `raw`.
      schema:
        type: string
        enum: [nosniff]
    Content-Security-Policy:
      description: Only with `raw`.
      schema:
        type: string
        enum: [sandbox]
    X-Raftkv-Outcome:
      description: |
        On every failed write. not-done: it never entered a log and may be sent again. unknown: it
        may still be committed.
      schema:
        type: string
        enum: [not-done, unknown]
    Retry-After:
      description: Seconds.
      schema:
        type: integer
      example: 1
    Allow:
      description: What this path takes, comma-separated without blanks.
      schema:
        type: string
      example: OPTIONS,GET,PUT,DELETE

  responses:
    Changed:
      description: Done; `index` is that of the configuration entry, good for `cas`.
      content:
        application/json:
          schema:
            type: object
            required: [index, members]
            properties:
              index:
                $ref: "#/components/schemas/Unsigned"
              members:
                type: array
                items:
                  type: object
                  properties:
                    id:
                      $ref: "#/components/schemas/Unsigned"
                    name:
                      type: string
                    peer_address:
                      type: string
          example: {"index": 7, "members": [{"id": 8711570360847431, "name": "n3", "peer_address": "127.0.0.1:8303"}]}
    BadChange:
      description: The request is not well formed; the text says what.
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            address:
              value: '"peer_address" must be host:port'
            peer:
              value: Must specify only one of ?id or ?address
    UnknownMember:
      description: No member has this name or id.
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: 'unknown node: "n9"'
    ChangeRefused:
      description: The leader will not do it, and says why. Nothing was changed.
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            quorum:
              value: 'would lose quorum: of the 2 voters afterwards only 1 could vote, and 2 are needed'
            in_flight:
              value: a change is already in flight
            lagging:
              value: 'not caught up: "n4" is matching 81,244 of 120,310'
            answers:
              value: 'the member still answers at this address; stop it and empty its data directory first: "n3"'
            last:
              value: 'last voter: nobody would be left to vote'
            index:
              value: 'the configuration has another index: 7'
    Written:
      description: Done (`true`), or the compare-and-set or the lock did not hold and nothing changed (`false`).
      headers:
        X-Raftkv-Fence:
          $ref: "#/components/headers/X-Raftkv-Fence"
        X-Consul-Index:
          $ref: "#/components/headers/X-Consul-Index"
        X-Consul-Default-Acl-Policy:
          $ref: "#/components/headers/X-Consul-Default-Acl-Policy"
        Vary:
          $ref: "#/components/headers/Vary"
      content:
        application/json:
          schema:
            type: boolean
          examples:
            done:
              value: true
            not_held:
              value: false
    NoSession:
      description: There is no such session, or no more.
      headers:
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: "Session id 'd9e8c5b2-7a41-4f0e-9c3b-6a1f2e8d7c50' not found"
    BadSession:
      description: The request names no session, or its body is none.
      headers:
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            missing:
              value: Missing session
            body:
              value: "Request decode failed: TTL must be a text"
    BadRegistration:
      description: The body is none, or says what cannot be registered.
      headers:
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            address:
              value: Invalid service address
            body:
              value: "Request decode failed: Port is out of range"
    UnknownRegistration:
      description: The host has registered nothing under this ID.
      headers:
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: "Unknown service ID \"x\". Ensure that the service ID is passed, not the service name."
    RegistrationRefused:
      description: Something is missing in the registration, or the write failed.
      headers:
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            node:
              value: Must provide node
            service:
              value: "Unknown service ID 'x' for check ID 'c'"
    SessionRefused:
      description: The session is none that this cluster can have, or the write failed.
      headers:
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            ttl:
              value: "Invalid Session TTL '5000000000', must be between [10s=24h0m0s]"
            behavior:
              value: "Invalid Behavior setting 'x'"
            node:
              value: Missing node registration
            check:
              value: "Missing check 'c2' registration"
            no_leader:
              value: No cluster leader
    NoKey:
      description: |
        No such key, or none with this prefix (but `keys` with an empty prefix is 200 `[]`). Empty,
        with the headers of a read: X-Consul-Index is then an index of the whole store, or the
        prefix's, and not for `cas`.
      headers:
        X-Consul-Index:
          $ref: "#/components/headers/X-Consul-Index"
        X-Consul-Knownleader:
          $ref: "#/components/headers/X-Consul-Knownleader"
        X-Consul-Lastcontact:
          $ref: "#/components/headers/X-Consul-Lastcontact"
    BadRead:
      description: The request is not well formed, or asks for what is not there.
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            escape:
              value: 400 Bad Request
            no_key:
              value: Missing key name
            long_key:
              value: Key is too long (5000 > 4096 bytes)
            control:
              value: Control bytes are not allowed in keys and parameters
            parameters:
              value: "Too many query parameters, max count: 64"
            index:
              value: Invalid index
            wait:
              value: Invalid wait time
            limit:
              value: Invalid limit "0", must be between [1=10000]
            max_stale:
              value: Invalid max_stale value "10"
            stale:
              value: Cannot specify ?stale with ?consistent, conflicting semantics.
            cached:
              value: Cannot specify ?cached with ?consistent, conflicting semantics.
            namespace:
              value: 'ns is not supported: only "default" exists'
    BadWrite:
      description: As for a read, or parameters that exclude each other. Nothing was done.
      headers:
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            no_key:
              value: Missing key name
            conflict:
              value: "Conflicting flags: acquire=x&cas=1\n"
            ttl:
              value: Invalid ttl "1d", must be between [1ms=87600h0m0s]
    TooLarge:
      description: |
        The value is larger than max-value-size. After a body beyond max-request-size the connection is
        closed; what the client still sends is thrown away, for half a minute at most.
      headers:
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: "Request body(524289 bytes) too large, max size: 524288 bytes. Value exceeds 524288 byte limit"
    MethodNotAllowed:
      description: Another method than those of this path.
      headers:
        Allow:
          $ref: "#/components/headers/Allow"
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: method POST not allowed
    NotRenamed:
      description: The key keeps its name; nothing was done.
      headers:
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: the new key exists
    TokenReused:
      description: The Idempotency-Key was used for another request; nothing was done.
      headers:
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: Idempotency-Key was used for another request
    Busy:
      description: A queue is full, or there are too many sessions or Idempotency-Keys. A write was not done.
      headers:
        Retry-After:
          $ref: "#/components/headers/Retry-After"
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: a queue is full; retry with backoff
    ReadFailed:
      description: The read could not be served, or names another datacenter.
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            no_leader:
              value: No cluster leader
            datacenter:
              value: No path to datacenter
    WriteFailed:
      description: The write failed; X-Raftkv-Outcome says whether it may still happen.
      headers:
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          examples:
            no_leader:
              summary: not-done
              value: No cluster leader
            unknown:
              summary: unknown
              value: "outcome unknown: no answer came in time"
            full:
              summary: not-done
              value: the disk is nearly full
            quota:
              summary: not-done
              value: "the state has reached max-state-size (320.0 MiB): delete data, or raise the limit on every voter"
            locks:
              summary: not-done
              value: the session holds too many keys
            storage:
              summary: unknown
              value: storage failed
            datacenter:
              summary: not-done
              value: No path to datacenter
            syntax:
              summary: not-done
              value: 'strconv.ParseUint: parsing "x": invalid syntax'
            range:
              summary: not-done
              value: 'strconv.ParseUint: parsing "18446744073709551616": value out of range'
            session:
              summary: not-done
              value: 'invalid session "d9e8c5b2-7a41-4f0e-9c3b-6a1f2e8d7c50"'
            no_session:
              summary: not-done
              value: missing session
    OtherDatacenter:
      description: The datacenter is not ours.
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: No path to datacenter
    Denied:
      description: The token is unknown, or lacks a permission.
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: ACL not found
    AclMissing:
      description: No such token or policy.
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: "Requested token does not exist: ACL not found"
    AclInvalid:
      description: Bad rules, an unknown policy, a name that is taken; or the write failed.
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: No such ACL policy with name "x"
    AclDisabled:
      description: Always.
      headers:
        X-Raftkv-Outcome:
          $ref: "#/components/headers/X-Raftkv-Outcome"
      content:
        text/plain; charset=utf-8:
          schema:
            type: string
          example: ACL support disabled

  schemas:
    Unsigned:
      type: integer
      format: uint64
      minimum: 0
      maximum: 18446744073709551615
    Duration:
      type: string
      description: "As Go writes them: digits, perhaps with a fraction, and ns us ms s m or h; several may follow each other."
      example: 1m30s
    Bootstrap:
      type: object
      properties:
        BootstrapSecret:
          type: string
          description: A UUID; else one is drawn.
    Token:
      type: object
      properties:
        AccessorID:
          type: string
        SecretID:
          type: string
          description: A UUID, shown only when the token is made; later `<hidden>`.
        Description:
          type: string
        Policies:
          type: array
          items:
            type: object
          description: At most 32, each by `ID` or `Name`.
        Local:
          type: boolean
        ExpirationTTL:
          type: string
          description: In a request that makes it, a duration.
        ExpirationTime:
          type: string
          description: RFC 3339.
        CreateTime:
          type: string
        Hash:
          type: string
        CreateIndex:
          type: integer
        ModifyIndex:
          type: integer
    Policy:
      type: object
      properties:
        ID:
          type: string
        Name:
          type: string
        Description:
          type: string
        Rules:
          type: string
          description: HCL or JSON, at most 32 KiB. Not in lists.
        Datacenters:
          type: array
          items:
            type: string
        Hash:
          type: string
        CreateIndex:
          type: integer
        ModifyIndex:
          type: integer
    CatalogNode:
      type: object
      nullable: true
      description: |
        `Node` as in a list of nodes, `Services` by id: ID, Service, Tags, Address, TaggedAddresses, Meta, Port
        (the peer port), Weights, EnableTagOverride, Proxy, Connect, CreateIndex, ModifyIndex.
    CatalogNodeServices:
      type: object
      description: As CatalogNode, with the services in a list; `Node` is null for a node that nobody knows.
    CatalogNodes:
      type: array
      items:
        type: object
        required: [ID, Node, Address, Datacenter, TaggedAddresses, Meta, CreateIndex, ModifyIndex]
      example: [{"ID": "5100649156495881", "Node": "n1", "Address": "10.0.0.1", "Datacenter": "dc1", "TaggedAddresses": {"lan": "10.0.0.1", "wan": "10.0.0.1"}, "Meta": {}, "CreateIndex": 3, "ModifyIndex": 3}]
    CatalogServices:
      type: object
      example: {"consul": []}
    CatalogInstances:
      type: array
      description: The members of node and service in one object, those of the service with `Service` before their names.
      items:
        type: object
    Checks:
      type: array
      items:
        type: object
        required: [Node, CheckID, Name, Status, Output, CreateIndex, ModifyIndex]
      example: [{"Node": "n1", "CheckID": "serfHealth", "Name": "Serf Health Status", "Status": "passing", "Notes": "", "Output": "Agent alive and reachable", "ServiceID": "", "ServiceName": "", "ServiceTags": [], "Type": "", "Interval": "", "Timeout": "", "ExposedPort": 0, "Definition": {}, "CreateIndex": 3, "ModifyIndex": 3}]
    HealthInstances:
      type: array
      items:
        type: object
        required: [Node, Service, Checks]
    Nothing:
      type: array
      items: {}
      example: []
    Entry:
      type: object
      required: [LockIndex, Key, Flags, Value, CreateIndex, ModifyIndex]
      properties:
        LockIndex:
          $ref: "#/components/schemas/Unsigned"
        Key:
          type: string
          description: Bytes that are not UTF-8 show as U+FFFD.
        KeyBytes:
          type: string
          format: byte
          description: |
            Our own: the key in base64, where `Key` would not name it: it is not UTF-8, has U+FFFD in it, or
            begins with a slash. Else absent.
          example: Yf8=
        Flags:
          $ref: "#/components/schemas/Unsigned"
        Value:
          type: string
          format: byte
          nullable: true
          description: Standard base64; null when empty.
        Session:
          type: string
          description: The session that holds the lock; absent when nobody does.
        TTL:
          type: string
          description: |
            Our own: how long the key lives from its last write on, as a Go duration. Absent when it
            stays. Not in the answer to a transaction.
          example: 1m30s
        CreateIndex:
          $ref: "#/components/schemas/Unsigned"
        ModifyIndex:
          $ref: "#/components/schemas/Unsigned"
    Session:
      type: object
      required: [ID, Name, Node, LockDelay, Behavior, TTL, NodeChecks, ServiceChecks, CreateIndex, ModifyIndex]
      properties:
        ID:
          type: string
        Name:
          type: string
        Node:
          type: string
        LockDelay:
          type: integer
          format: int64
          description: Nanoseconds.
        Behavior:
          type: string
          enum: [release, delete]
        TTL:
          type: string
          description: As it was given.
        Exact:
          type: boolean
          description: Our own; absent when false.
        NodeChecks:
          type: array
          items:
            type: string
        ServiceChecks:
          nullable: true
          type: array
          items:
            type: object
            properties:
              ID:
                type: string
              Namespace:
                type: string
        CreateIndex:
          $ref: "#/components/schemas/Unsigned"
        ModifyIndex:
          $ref: "#/components/schemas/Unsigned"
    Sessions:
      type: array
      items:
        $ref: "#/components/schemas/Session"
    TxnAnswer:
      type: object
      required: [Results, Errors]
      properties:
        Results:
          type: array
          nullable: true
          items:
            type: object
            properties:
              KV:
                $ref: "#/components/schemas/Entry"
        Errors:
          type: array
          nullable: true
          items:
            type: object
            properties:
              OpIndex:
                type: integer
              What:
                type: string
    Entries:
      type: array
      items:
        $ref: "#/components/schemas/Entry"
    Keys:
      type: array
      items:
        type: string
    Node:
      type: object
      required: [node, id, cluster_id, datacenter, version, role, term, tls, acl, leader, leader_id, leader_peer_address, leader_contact_age_ms, commit_index, last_applied, last_index, durable_index, ready, not_ready_reason, alive, not_alive_reason, disk_nearly_full, state_size, max_state_size, max_state_size_member, differs_at, feature_level, feature_level_max]
      properties:
        node:
          type: string
          description: Its name, node-id in the configuration.
        id:
          $ref: "#/components/schemas/Unsigned"
        cluster_id:
          type: string
          description: 32 hexadecimal digits; empty before there is a cluster.
        datacenter:
          type: string
        version:
          type: string
        role:
          type: string
          description: follower, pre_candidate, candidate, leader, recovering (its log lost its end or was damaged); outside a cluster forming, waiting or removed.
        term:
          $ref: "#/components/schemas/Unsigned"
        leader:
          type: string
          description: Its name; empty when none is known.
        leader_id:
          $ref: "#/components/schemas/Unsigned"
        leader_peer_address:
          type: string
        leader_contact_age_ms:
          type: integer
          nullable: true
          description: 0 on the leader, null if none was ever heard of.
        commit_index:
          $ref: "#/components/schemas/Unsigned"
        last_applied:
          $ref: "#/components/schemas/Unsigned"
        last_index:
          $ref: "#/components/schemas/Unsigned"
        durable_index:
          $ref: "#/components/schemas/Unsigned"
        ready:
          type: boolean
        not_ready_reason:
          type: string
        alive:
          type: boolean
        not_alive_reason:
          type: string
        differs_at:
          $ref: "#/components/schemas/Unsigned"
        feature_level:
          $ref: "#/components/schemas/Unsigned"
        feature_level_max:
          $ref: "#/components/schemas/Unsigned"
        disk_nearly_full:
          type: boolean
        state_size:
          type: integer
          description: Bytes of the state, as max-state-size counts them.
        max_state_size:
          type: integer
          description: The smallest max-state-size of all voters. From this size on, writes that add data are refused.
        max_state_size_member:
          type: string
          description: The voter that has this limit. Empty while the node is not a member.
        tls:
          type: object
          description: The settings in force.
          required: [client, peer, client_certs, expires]
          properties:
            client:
              type: string
              description: As client-tls.
            peer:
              type: string
              description: As peer-tls.
            client_certs:
              type: string
              description: As client-certs.
            expires:
              type: string
              description: The earliest expiry in the node's certificate chains, CA included (RFC 3339); empty without TLS.
        acl:
          type: object
          required: [enabled, default_policy]
          properties:
            enabled:
              type: boolean
              description: Whether this node enforces tokens.
            default_policy:
              type: string
              enum: [allow, deny]
              description: What holds where no rule does; allow if tokens are not enforced.
    Stages:
      type: object
      required: [node, role, since_start, recent]
      properties:
        node:
          type: string
        role:
          type: string
        since_start:
          $ref: "#/components/schemas/StagesSpan"
        recent:
          $ref: "#/components/schemas/StagesSpan"
    StagesSpan:
      type: object
      required: [span_ms, busy_per_mille, times_us, sizes]
      properties:
        span_ms:
          type: integer
          description: It is of so long.
        busy_per_mille:
          type: object
          description: By thread, node, disk and http-1 to http-N, the share of the time in which it did not wait for something to do.
          additionalProperties:
            type: integer
        times_us:
          type: object
          description: In microseconds.
          additionalProperties:
            $ref: "#/components/schemas/Measure"
        sizes:
          type: object
          description: Of batches, in what their text says.
          additionalProperties:
            $ref: "#/components/schemas/Measure"
    Measure:
      type: object
      required: [per, what, count, sum, mean, p50, p90, p99, p999, max]
      description: Percentiles are exact to a sixteenth; sum and mean are exact, max is within the span since the start.
      properties:
        per:
          type: string
          description: What is counted once.
        what:
          type: string
          description: What is measured.
        count:
          $ref: "#/components/schemas/Unsigned"
        sum:
          $ref: "#/components/schemas/Unsigned"
        mean:
          $ref: "#/components/schemas/Unsigned"
        p50:
          $ref: "#/components/schemas/Unsigned"
        p90:
          $ref: "#/components/schemas/Unsigned"
        p99:
          $ref: "#/components/schemas/Unsigned"
        p999:
          $ref: "#/components/schemas/Unsigned"
        max:
          $ref: "#/components/schemas/Unsigned"
    NewMember:
      type: object
      required: [name, peer_address]
      properties:
        name:
          type: string
        peer_address:
          type: string
        learner:
          type: boolean
          description: true to stay a learner.
    Replacement:
      type: object
      required: [old, name, peer_address]
      properties:
        old:
          type: string
          description: Name or id of who goes.
        name:
          type: string
        peer_address:
          type: string
    Repair:
      type: object
      required: [name]
      properties:
        name:
          type: string
          description: Name or id of a member.
    Promotion:
      type: object
      description: One of the two.
      minProperties: 1
      maxProperties: 1
      properties:
        role:
          type: string
          enum: [voter]
        peer_address:
          type: string
          description: host:port
    Member:
      type: object
      required: [id, name, peer_address, client_address, role, seen]
      properties:
        id:
          $ref: "#/components/schemas/Unsigned"
        name:
          type: string
        peer_address:
          type: string
        client_address:
          type: string
          description: Empty when not known yet.
        role:
          type: string
          enum: [voter, learner, leaving]
        seen:
          type: boolean
          description: false until it has come up for the first time.
        changing:
          type: boolean
          description: From the leader, while a change of the members is not through and another would be refused.
        wants_vote:
          type: boolean
          description: A learner that becomes a voter by itself; else absent.
        replaces:
          type: integer
          description: The id of the member that goes when this one votes; else absent.
        match_index:
          $ref: "#/components/schemas/Unsigned"
        last_index:
          type: integer
          description: The leader's, to compare with.
        feature_level:
          type: integer
          description: Up to which it reads the log, as it said to the asked node; not there before it did.
        differs_at:
          type: integer
          description: The entry at which its state was found to differ from the others'; not there if it was not.
        snapshot_sent:
          type: integer
          description: Bytes of the leader's snapshot that it has, while it is being sent one; else absent.
        snapshot_size:
          type: integer
          description: Of how many.
        catch_up_rounds:
          type: integer
          description: |
            Of a learner: rounds, one after the other, in which it was sent the log as it was at the
            round's beginning and took longer than an election timeout; absent when 0. From 10 on it
            will not catch up at this rate of writes.
        progress:
          type: string
          description: >-
            The same for people: `matching 81,244 of 120,310`, or `snapshot 1,048,576 of 9,501,495` in bytes.
        commit_index:
          $ref: "#/components/schemas/Unsigned"
        last_applied:
          $ref: "#/components/schemas/Unsigned"
        contact_age_ms:
          type: integer
          nullable: true
          description: Since it last answered the leader.
