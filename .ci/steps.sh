# What .ci/run and .ci/long share: timed steps, and the installation of programs on Debian as root.
# Nothing is installed twice. Programs that aren't Debian's are kept in this folder.
tools="${XDG_CACHE_HOME:-$HOME/.cache}/integration-registry/test-tools"
mkdir -p "$tools"
logs=$(mktemp -d)
trap 'rm -rf "$logs"' EXIT

has() {
    PATH="$PATH:/usr/sbin" command -v "$1" >/dev/null
}

# Runs a command, and prints its time.
step() (
    label=$1
    shift
    started=$(date +%s)
    status=0
    "$@" || status=$?
    echo "== $label: $(($(date +%s) - started)) s, exit status $status"
    exit $status
)

# Runs a command, and only shows its output if it fails. Downloads get a second try.
run_quietly() {
    log=$(mktemp -p "$logs")
    "$@" >"$log" 2>&1 || "$@" >"$log" 2>&1 || {
        cat "$log"
        return 1
    }
}

install() {
    label=$1
    shift
    step "Installing $label" run_quietly "$@"
}

# install_into FOLDER VERSION LABEL COMMAND...: runs the command, unless it has filled the folder with this version.
install_into() {
    folder=$1 version=$2
    shift 2
    if [ "$(cat "$folder/.installed" 2>/dev/null)" != "$version" ]; then
        rm -rf --one-file-system "$folder"
        install "$@"
        echo "$version" >"$folder/.installed"
    fi
}

find_debian_package() {
    case $1 in
    amtool) echo prometheus-alertmanager ;;
    go) echo golang ;;
    ip) echo iproute2 ;;
    mke2fs) echo e2fsprogs ;;
    nginx) echo nginx-light ;;
    pdftotext) echo poppler-utils ;;
    pg_ctlcluster) echo postgresql ;;
    qemu-system-x86_64) echo qemu-system-x86 ;;
    soffice) echo libreoffice-calc-nogui ;;
    ssh) echo openssh-client ;;
    systemd-analyze) echo systemd ;;
    tinyproxy) echo tinyproxy-bin ;;
    WebKitWebDriver) echo webkit2gtk-driver ;;
    Xvfb) echo xvfb ;;
    *) echo "$1" ;;
    esac
}

install_from_debian() {
    packages=
    for program in "$@"; do
        has "$program" || packages="$packages $(find_debian_package "$program")"
    done
    if [ -n "$packages" ]; then
        install "the list of packages" apt-get update -qq
        # RUNLEVEL=1 keeps the installed services from starting. The tests start their own.
        # shellcheck disable=SC2086
        install "${packages# }" env RUNLEVEL=1 DEBIAN_FRONTEND=noninteractive apt-get install -qq -y $packages
    fi
}

# install_from_conda_forge NAME PACKAGE...: installs the packages into $tools/NAME.
install_from_conda_forge() {
    prefix="$tools/$1"
    shift
    install_into "$prefix" "$*" "$*" micromamba create -q -y -p "$prefix" -c conda-forge "$@"
}

install_gate_programs() {
    install_from_debian chromium-headless-shell pdftotext nginx tinyproxy prometheus victoria-metrics amtool curl jq
    install_from_debian systemd-analyze git
    install_brokers
    install_node_tools
}

install_node_tools() {
    install_from_debian npm
    install_into tests/tools/node_modules "$(cksum <tests/tools/package-lock.json)" "parsers and servers for Node.js" \
        npm ci --prefix tests/tools --no-audit --no-fund --ignore-scripts
}

install_brokers() {
    install_from_debian rabbitmq-server nats-server
    install_kafka
}

install_kafka() {
    install_into tests/tools/kafka/jars "$(cksum <tests/tools/kafka/pom.xml)" Kafka \
        mvn -q -B -f tests/tools/kafka dependency:copy-dependencies
}

install_consumers() {
    install_from_debian npm go
    install_into tests/tools/consumers/node_modules "$(cksum <tests/tools/consumers/package-lock.json)" \
        "consumers for Node.js" npm ci --prefix tests/tools/consumers --no-audit --no-fund --ignore-scripts
}

install_hosts() {
    install_from_debian npm
    hosts=tests/tools/hosts
    install_into "$tools/hosts" "$(cksum <$hosts/requirements.txt)" "hosts for Python" install_python_hosts
    for host in esbuild next-14 next-16; do
        install_into $hosts/$host/node_modules "$(cksum <$hosts/$host/package-lock.json)" $host \
            npm ci --prefix $hosts/$host --no-audit --no-fund --ignore-scripts
    done
}

install_python_hosts() {
    python3 -m venv "$tools/hosts" && "$tools/hosts/bin/pip" install -q -r tests/tools/hosts/requirements.txt
}

install_keycloak() {
    install_into tests/tools/keycloak/server "$(cksum <tests/tools/keycloak/install)" Keycloak tests/tools/keycloak/install
}

# A bare Debian 13, and a Python for its /usr/local. Together they stand in for the Dockerfile's base image.
# The installation on one machine gets its Python in /opt, where its libraries can't replace Debian's.
install_image_base() {
    install_from_debian debootstrap
    mkdir -p "$tools/image"
    install_into "$tools/image/debian" trixie "Debian 13" \
        debootstrap --variant=minbase --include=ca-certificates,netbase,tzdata trixie "$tools/image/debian"
    install_relocated_python python /usr/local
    install_relocated_python opt-python /opt/python
}

# install_relocated_python NAME FOLDER: fills $tools/image/NAME with a Python that the tests copy to the folder.
install_relocated_python() {
    install_into "$tools/image/$1" "python=3.15 pip" "Python for $2" \
        micromamba create -q -y -p "$tools/image/$1" --relocate-prefix "$2" -c conda-forge python=3.15 pip
}

# The file systems of the emulated guests, and of the image that stands in for the Compose file's servers.
install_guests() {
    extend_debian debian guest systemd-sysv dbus openssh-server iproute2 procps tiny-initramfs linux-image-cloud-amd64
    extend_debian guest docker-guest docker.io docker-cli docker-compose git nginx python3
    extend_debian debian servers postgresql valkey-server prometheus prometheus-alertmanager wget
}

# extend_debian BASE NAME PACKAGE...: installs the packages into a copy of $tools/image/BASE.
extend_debian() {
    base="$tools/image/$1" root="$tools/image/$2"
    shift 2
    install_into "$root" "$(cat "$base/.installed") $*" "$*" install_into_copy "$base" "$root" "$@"
}

install_into_copy() (
    base=$1 root=$2
    shift 2
    cp -aT "$base" "$root" && cp /etc/resolv.conf /etc/hosts "$root/etc" || exit
    # Keeps the installed servers from starting on this machine.
    printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d" && chmod 755 "$root/usr/sbin/policy-rc.d" || exit
    DEBIAN_FRONTEND=noninteractive unshare --mount --pid --fork chroot "$root" sh -ec "
        mount -t proc proc /proc
        apt-get update
        apt-get install -y --no-install-recommends -o DPkg::Options::=--force-unsafe-io $*
        apt-get clean"
)

# RabbitMQ 4 is part of the next Debian release.
install_rabbitmq_4() {
    install_from_debian debootstrap
    install_into "$tools/rabbitmq" trixie "RabbitMQ 4" \
        debootstrap --variant=minbase --include=rabbitmq-server trixie "$tools/rabbitmq"
    echo "127.0.0.1 localhost" >"$tools/rabbitmq/etc/hosts"
}
