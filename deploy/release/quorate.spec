# The RPM package. tools/release defines `release_version` and `tree`, which holds the files.
# They are finished, and they bring their own libraries, so rpm neither edits nor examines them.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none

Name: quorate
Version: %{release_version}
Release: 1
Summary: Runs etcd and keeps it quorate
License: Apache-2.0
Group: Applications/Databases
Packager: Quorate maintainers
AutoReqProv: no
Recommends: age, ca-certificates, tzdata

%description
Forms, scales, heals and backs up an etcd cluster, and explains each decision.
Includes etcd and the kubectl plugin.

%install
cp -a "%{tree}/usr" "%{buildroot}"

%post -f %{tree}/post

%preun -f %{tree}/preun

%files
/usr/bin/*
/usr/lib/quorate
/usr/lib/systemd/system/quorate-backup.service
/usr/share/bash-completion/completions/quorate
/usr/share/fish/vendor_completions.d/quorate.fish
/usr/share/quorate
/usr/share/zsh/site-functions/_quorate
%doc /usr/share/doc/quorate
%doc /usr/share/man/man1/*

%changelog
* Sat Jan 01 2000 Quorate maintainers - %{release_version}-1
- CHANGELOG.md of the source lists the changes.
