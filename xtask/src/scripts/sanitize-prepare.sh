# Fills the current directory for sanitize-run.sh with the libraries in the directory $0. Programs of any user write to it.
rm -rf lib* loaded reports
ln "$0"/lib*.so .
/sbin/ldconfig -n .
cp "$(cc -print-file-name=libasan.so)" libasan.so
install -m 666 /dev/null loaded
install -m 1777 -d reports
