#!/bin/sh
# embed.sh NAME FILE... -- prints the C source of the array NAME (files.h).
set -eu

type_of() {
    case $1 in
    *.html) echo 'text/html; charset=utf-8' ;;
    *.css) echo 'text/css; charset=utf-8' ;;
    *.js) echo 'text/javascript; charset=utf-8' ;;
    *.svg) echo 'image/svg+xml' ;;
    *.yaml) echo 'application/yaml' ;;
    *) echo "embed.sh: no Content-Type is known for $1" >&2 && exit 1 ;;
    esac
}

echo '#include "ui/files.h"'
echo "const struct ui_file $1[] = {"
shift
for file in "$@"; do
    type=$(type_of "$file")
    sum=$(cksum <"$file")
    size=${sum##* }
    printf '{"%s", "%s", "\\"%s-%s\\"", (const unsigned char[]){\n' "${file##*/}" "$type" "${sum%% *}" "$size"
    echo "#embed \"$file\" suffix(,)"
    echo "0}, $size},"
done
echo '{0}};'
