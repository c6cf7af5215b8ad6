#!/usr/bin/env python3
"""The container image that tools/image makes: the same bytes twice, nothing runs as root in it, and its
programs run with nothing but what it holds.

usage: image_test.py ROOT QUORATE
"""

import hashlib
import json
import os
import pathlib
import subprocess
import sys
import tarfile
import tempfile
import unittest

ROOT, QUORATE = map(pathlib.Path, sys.argv[1:3])


def built_etcd(line_of_releases="3"):
    """A release of etcd with all its tools that is at hand; the test builds none."""
    listed = subprocess.run([ROOT / "tools/etcd-versions", "--list"], capture_output=True, text=True, check=True)
    for line in reversed(listed.stdout.splitlines()):
        release, _, path = line.partition(" ")
        if release.startswith(line_of_releases) and path != "not built" and (pathlib.Path(path).parent / "etcdutl").exists():
            return release
    return None


class Image(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = tempfile.TemporaryDirectory()
        cls.addClassCleanup(cls.directory.cleanup)
        cls.path = pathlib.Path(cls.directory.name)
        cls.said = cls.make("one.tar")
        cls.archive = tarfile.open(cls.path / "one.tar")
        cls.addClassCleanup(cls.archive.close)

    @classmethod
    def make(cls, name, *arguments):
        made = subprocess.run([ROOT / "tools/image", "--etcd", ETCD, "--quorate", QUORATE, *arguments, cls.path / name],
                              capture_output=True, text=True, umask=0o077 if name == "two.tar" else 0o022)
        if made.returncode != 0:
            raise AssertionError(made.stderr)
        return made.stdout

    def json(self, name):
        return json.load(self.archive.extractfile(name))

    def blob(self, descriptor):
        return "blobs/sha256/" + descriptor["digest"].removeprefix("sha256:")

    def manifest(self):
        return self.json(self.blob(self.json("index.json")["manifests"][0]))

    def layers(self):
        for layer in self.manifest()["layers"]:
            with tarfile.open(fileobj=self.archive.extractfile(self.blob(layer))) as files:
                yield files

    def test_two_runs_give_the_same_bytes_whatever_the_umask(self):
        self.assertEqual(self.make("two.tar"), self.said)
        self.assertEqual((self.path / "two.tar").read_bytes(), (self.path / "one.tar").read_bytes())

    def test_prints_name_digest_and_size(self):
        digest = self.json("index.json")["manifests"][0]["digest"]
        self.assertRegex(self.said, rf"^localhost/quorate:\d+\.\d+\.\d+ {digest} [0-9.]+MiB\n$")

    def test_another_name_changes_no_digest(self):
        name, digest, _ = self.make("three.tar", "--name", "registry.example:5000/db/quorate:next").split()
        self.assertEqual(name, "registry.example:5000/db/quorate:next")
        self.assertEqual(digest, self.said.split()[1])

    def test_every_digest_and_size_is_true(self):
        for name in self.archive.getnames():
            if name.startswith("blobs/sha256/"):
                content = self.archive.extractfile(name).read()
                self.assertEqual(hashlib.sha256(content).hexdigest(), name.rpartition("/")[2])
        manifest = self.manifest()
        for descriptor in [manifest["config"], *manifest["layers"]]:
            self.assertEqual(self.archive.getmember(self.blob(descriptor)).size, descriptor["size"])
        config = self.json(self.blob(manifest["config"]))
        self.assertEqual(config["rootfs"]["diff_ids"], [layer["digest"] for layer in manifest["layers"]])

    def test_docker_finds_the_same_image(self):
        docker, = self.json("manifest.json")
        manifest = self.manifest()
        self.assertEqual(docker["Config"], self.blob(manifest["config"]))
        self.assertEqual(docker["Layers"], [self.blob(layer) for layer in manifest["layers"]])
        self.assertEqual(docker["RepoTags"], [self.said.split()[0]])

    def test_nothing_runs_as_root_or_can_become_root(self):
        config = self.json(self.blob(self.manifest()["config"]))["config"]
        self.assertEqual(config["User"], "65532:65532")
        for files in self.layers():
            for member in files:
                self.assertFalse(member.mode & 0o6000, member.name)
                if member.name not in ("data", "run/quorate"):
                    self.assertEqual((member.uid, member.gid), (0, 0), member.name)
                if member.name != "tmp" and not member.issym():
                    self.assertFalse(member.mode & 0o022, member.name)

    def test_holds_the_programs_and_no_shell(self):
        found = {}
        for files in self.layers():
            found.update({m.name: m.linkname for m in files if m.name.startswith("usr/bin/")})
        self.assertEqual(found, {"usr/bin/etcd": "", "usr/bin/etcdctl": "", "usr/bin/etcdutl": "",
                                 "usr/bin/quorate": "", "usr/bin/kubectl-quorate": "quorate",
                                 "usr/bin/age": "", "usr/bin/rclone": ""})

    def test_lists_its_packages_for_scanners(self):
        files = {}
        for layer in self.layers():
            for member in layer:
                if member.isfile() and (member.name.startswith("var/lib/dpkg") or member.name == "etc/os-release"):
                    files[pathlib.Path(member.name).name] = layer.extractfile(member).read().decode()
        self.assertIn("ID=debian", files["os-release"])
        for name, why in {"libc6": "shared", "libssl3": "shared", "libgrpc-dev": "an archive",
                          "libboost1.81-dev": "headers alone"}.items():
            self.assertIn(f"Package: {name}\n", files.get(name, ""), why)
        spdx = json.loads((self.path / "one.spdx.json").read_text())
        listed = {package["name"]: package["versionInfo"] for package in spdx["packages"]}
        self.assertEqual(listed["etcd"], ETCD)
        self.assertIn("google.golang.org/grpc", listed, "a module of etcd")
        self.assertIn("age", listed, "a program of Debian")
        self.assertIn("rclone", listed)
        self.assertNotIn("libgtest-dev", listed, "only tests need it")
        ids = [package["SPDXID"] for package in spdx["packages"]]
        self.assertEqual(len(ids), len(set(ids)))
        for name, text in files.items():
            if name != "os-release":
                self.assertIn(f"Version: {listed[name]}\n", text)

    def test_programs_are_hardened_as_debian_does_it(self):
        read = subprocess.run(["readelf", "--wide", "--dynamic", "--dyn-syms", "--program-headers", QUORATE],
                              capture_output=True, text=True, check=True).stdout
        for mark in ("BIND_NOW", "GNU_RELRO", "__stack_chk_fail", "__memcpy_chk", "Flags: NOW PIE"):
            self.assertRegex(read, mark.replace("Flags: ", r"FLAGS_1.*Flags: "))

    def test_another_program_is_a_layer_more_under_its_own_name(self):
        program = self.path / "control-plane"
        program.symlink_to("/sbin/ldconfig")  # static and position-independent, and called under another name
        self.make("with.tar", "--with", program)
        with tarfile.open(self.path / "with.tar") as archive:
            layers = json.load(archive.extractfile("manifest.json"))[0]["Layers"]
            plain = json.load(self.archive.extractfile("manifest.json"))[0]["Layers"]
            self.assertEqual([layer for layer in layers if layer in plain], plain)
            added, = (layer for layer in layers if layer not in plain)
            with tarfile.open(fileobj=archive.extractfile(added)) as files:
                found = {m.name: (m.isfile(), m.mode, m.uid) for m in files if not m.isdir()}
        self.assertEqual(found, {"usr/bin/control-plane": (True, 0o755, 0)})

    def test_another_program_must_run_without_libraries(self):
        with self.assertRaisesRegex(AssertionError, "linked with shared libraries"):
            self.make("dynamic.tar", "--with", QUORATE)

    def unpacked(self, name):
        """Its files, and the words that run a program among them."""
        tree = self.path / name
        for files in self.layers():
            files.extractall(tree)
        enter = ["chroot", tree] if os.geteuid() == 0 else ["unshare", "--map-root-user", "chroot", tree]
        if subprocess.run([*enter, "/usr/bin/etcd", "--version"], capture_output=True).returncode != 0:
            self.skipTest("chroot is not permitted here")
        return tree, enter

    def test_reaches_an_rclone_store_by_the_configuration_in_a_secret(self):
        tree, enter = self.unpacked("with-rclone")
        (tree / "run/secret").mkdir()
        (tree / "run/secret/rclone.conf").write_text("[disk]\ntype = local\n")
        (tree / "dev").mkdir()
        (tree / "dev/null").touch()
        checked = subprocess.run([*enter, "/usr/bin/quorate", "backup", "check", "rclone:disk:/tmp/store"],
                                 env={"PATH": "/usr/sbin:/usr/bin", "QUORATE_STORE_SECRETS_DIR": "/run/secret"},
                                 capture_output=True, text=True)
        self.assertEqual(checked.returncode, 0, checked.stderr)

    def test_its_programs_run_from_it_alone(self):
        _, enter = self.unpacked("tree")
        version = subprocess.run([*enter, "/usr/bin/quorate", "version"], capture_output=True, text=True)
        self.assertEqual(version.returncode, 0, version.stderr)
        self.assertIn(self.json(self.blob(self.manifest()["config"]))["config"]["Labels"]
                      ["org.opencontainers.image.version"], version.stdout)


if __name__ == "__main__":
    ETCD = built_etcd()
    if ETCD is None:
        print("no etcd with its tools is built here; tools/etcd-versions 3.6 builds one")
        sys.exit(77)
    unittest.main(argv=sys.argv[:1])
