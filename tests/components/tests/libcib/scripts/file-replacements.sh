for name in latin-1 utf-16 document-type undeclared; do
  echo "== $name"
  cibadmin --empty >replaced.xml
  CIB_file=$1/replaced.xml cibadmin --replace --xml-file $name.xml 2>&1; echo "= $?"
  echo "kept: $(grep -c 'für alle' replaced.xml), lost: $(grep -c $'\xef\xbf\xbd' replaced.xml)"
done
