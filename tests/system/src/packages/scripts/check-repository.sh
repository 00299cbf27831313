# Fails unless apt would install Systole from the repository $0, and remove nothing for it.

mkdir -p /run/apt/lists/partial
echo "deb [signed-by=$0/systole.asc] file:$0 ./" > /run/apt/sources.list
set -- -o Dir::Etc::SourceList=/run/apt/sources.list -o Dir::Etc::SourceParts=/dev/null -o Dir::State::Lists=/run/apt/lists \
  -o Dir::Cache=/run/apt -o APT::Sandbox::User=root
apt-get "$@" update --error-on=any
apt-get "$@" install --simulate --no-remove systole | grep '^Inst systole-pacemaker-controld '
