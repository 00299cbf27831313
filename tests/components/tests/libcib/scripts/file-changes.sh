for name in latin-1 utf-16 document-type undeclared; do
  echo "== $name"
  export CIB_file=$1/$name.xml
  cibadmin --query --scope resources 2>&1 | cat -v; echo "= ${PIPESTATUS[0]}"
  cibadmin --create --scope resources --xml-text "$(primitive other)" 2>&1; echo "= $?"
  grep -c primitive $name.xml
done
