for file in $1/*.xml; do
  cibadmin --create --scope nodes --xml-file $file || echo "$file: $?" >&2
done
cibadmin --query --scope nodes
