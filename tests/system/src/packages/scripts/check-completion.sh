# Fails unless each shell completes an option of a corosync tool, and the name of a resource in a CIB.

export CIB_file=/run/completion.xml
cibadmin --empty > $CIB_file
cibadmin --create --scope resources --xml-text '<primitive id="website" class="ocf" provider="pacemaker" type="Dummy"/>'

in_bash() {
  bash -c '. "/usr/share/bash-completion/completions/$1"
    COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
    $(complete -p "$1" | sed "s/.* -F \([^ ]*\) .*/\1/") "$1" "${!#}"
    echo "${COMPREPLY[@]}"' bash "$@"
}

in_fish() {
  HOME=/run fish -c "complete --do-complete '$*'"
}

# zsh only completes on a terminal
in_zsh() {
  printf 'autoload compinit; compinit -D -u; %s() { echo "completed: $*"; }\n%s\t\nexit\n' "$1" "$*" |
    timeout 60 script --quiet --command 'zsh -f' /dev/null | grep -a completed:
}

for shell in bash fish zsh; do
  in_$shell corosync-keygen --key- | grep -e --key-file
  in_$shell crm_resource --resource web | grep website
done

# A name stays one word, and none of it runs.
odd="spare'; \$(touch /run/interpreted) *"
cibadmin --create --scope nodes --xml-text "<node id='9' uname=\"$odd\"/>"
for typed in sp "spare\\'"; do
  [ "$(bash -c "printf '<%s>' $(in_bash crm_attribute --node "$typed")")" = "<$odd>" ]
done
in_zsh crm_attribute --node sp | grep -F -e "--node $odd"
[ ! -e /run/interpreted ]
