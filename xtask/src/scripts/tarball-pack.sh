git archive HEAD | tar --extract --directory "$0"
cd "$0"
"${CARGO:-cargo}" vendor --quiet --locked --versioned-dirs vendor
mkdir .cargo
cat > .cargo/config.toml <<END
[source.crates-io]
replace-with = "vendor"

[source.vendor]
directory = "vendor"
END
cd ..
name=$(basename "$0")
tar --create --sort=name --mtime="@$1" --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX "$name" | xz --threads=2 > "$name.tar.xz"
rm -r "$name"
