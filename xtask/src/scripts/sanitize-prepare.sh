# Fills the current directory for sanitize-run.sh with the libraries in the directory $0. Programs of any user write to it.
rm -rf lib* sonames loaded reports
ln "$0"/lib*.so .
# A library looks for those that it needs in its own directory. It must not find ours where the test uses upstream's.
mkdir sonames
ln lib*.so sonames
/sbin/ldconfig -n sonames
cp "$(cc -print-file-name=libasan.so)" libasan.so
install -m 666 /dev/null loaded
install -m 1777 -d reports
