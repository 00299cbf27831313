mkdir $0; cd $0
        new() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$1 -keyout $1.key -out "$@"; }
        for name in authority stranger; do new $name; done
        for name in server client revoked; do new $name -CA authority -CAkey authority.key; done
        printf '[ca]
default_ca=own
[own]
database=index
default_md=sha256
default_crl_days=1
' > settings
        touch index
        openssl ca -config settings -cert authority -keyfile authority.key -revoke revoked
        openssl ca -config settings -cert authority -keyfile authority.key -gencrl -out list
