cat /etc/hosts - > /run/hosts <<end
10.77.0.1 n1
10.77.0.2 n2
end
mount --bind /run/hosts /etc/hosts
