#!/bin/sh
# links.sh -- scripts/check-links accepts valid links and reports each kind of dead link.
set -eu
check=$(cd "$(dirname "$0")/../../scripts" && pwd)/check-links
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/manual/docs"
touch "$work/outside.md" "$work/manual/api.yaml"
cat >"$work/manual/docs/page.md" <<'END'
# The `max-state-size` limit, explained
## Errors
## Errors
<a id="explicit"></a>
```sh
# comment [in code](missing.md)
```
[up](../api.yaml#anything) [folder](../docs/) [same page](#errors) `[code](missing.md)` [web](https://example.org/#x)
END

for target in page.md page.md#the-max-state-size-limit-explained page.md#errors-1 page.md#explicit; do
    echo "[text](docs/$target)" >"$work/manual/README.md"
    "$check" "$work/manual"
done

for link in '[text](missing.md)' '![image](missing.png)' '[label]: missing.md' '[text](../outside.md)' \
    '[text](/api.yaml)' '[text](#errors)' '[text](docs/page.md#errors-2)' '[text](docs/page.md#comment-in-code)'; do
    echo "$link" >"$work/manual/README.md"
    if "$check" "$work/manual" 2>"$work/output" || ! grep -q '^README.md:1: dead ' "$work/output"; then
        echo "links.sh: check-links did not report $link" >&2
        exit 1
    fi
done
