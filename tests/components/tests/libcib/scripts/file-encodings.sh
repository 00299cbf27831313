cd "$1" || exit 1
primitive() { echo "<primitive id=\"$1\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\" description=\"$2\"/>"; }
cibadmin --empty | sed "s#<resources/>#<resources>$(primitive web 'für alle')</resources>#" >utf-8.xml
{ echo '<?xml version="1.0" encoding="ISO-8859-1"?>'; cat utf-8.xml; } | iconv -f UTF-8 -t LATIN1 >latin-1.xml
{ echo '<?xml version="1.0" encoding="UTF-16"?>'; cat utf-8.xml; } | iconv -f UTF-8 -t UTF-16 >utf-16.xml
{ echo '<!DOCTYPE cib SYSTEM "crm-1.0.dtd">'; cat utf-8.xml; } >document-type.xml
iconv -f UTF-8 -t LATIN1 utf-8.xml >undeclared.xml
