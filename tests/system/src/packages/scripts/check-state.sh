dpkg-query --show --showformat '${binary:Package} ${Version} ${Status}
'
dpkg-divert --list
ldconfig --print-cache
