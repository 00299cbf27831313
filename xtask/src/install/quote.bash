# shellcheck shell=bash
# Bash inserts completions as they are, but the name of a node or file can be any text.
_systole_complete_@NAME@() {
  local - name names typed=$2 before=${COMP_LINE:0:COMP_POINT} is_in_quotes=
  # the names must not be expanded as patterns
  set -f

  if [[ ${before%"$typed"} == *[\"\'] ]]; then
    is_in_quotes=yes
  else
    # shellcheck disable=SC2162 # removes the backslashes of an earlier completion
    IFS= read typed <<< "$typed"
  fi
  _clap_complete_@NAME@ "$1" "$typed" "$3"

  names=("${COMPREPLY[@]}")
  COMPREPLY=()
  for name in "${names[@]}"; do
    if [[ $name == *[[:cntrl:]]* ]]; then
      continue
    elif [[ $is_in_quotes ]]; then
      [[ $name == *[\"\'\$\`\\!]* ]] && continue
    elif [[ $typed == [~]/* ]]; then
      printf -v name '%s%q' '~' "${name#[~]}"
    else
      printf -v name %q "$name"
    fi
    COMPREPLY+=("$name")
  done
}
complete -o nospace -o bashdefault -o nosort -F _systole_complete_@NAME@ @TOOL@
