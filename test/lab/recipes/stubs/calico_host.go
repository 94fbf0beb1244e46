// What the real calico-node starts or leaves on a host. The stub's copies have the same names, and no function.
package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// birdDaemons starts BIRD as a process of its own, and a second one for IPv6.
func birdDaemons() []func() error {
	if os.Getenv("CALICO_NETWORKING_BACKEND") != "bird" {
		return nil
	}
	daemons := []func() error{func() error { return runAs("bird") }}
	if os.Getenv("IP6") == "autodetect" {
		daemons = append(daemons, func() error { return runAs("bird6") })
	}
	return daemons
}

// runAs runs this program through a link, whose name the kernel gives to the process.
func runAs(name string) error {
	link := "/tmp/" + name
	if err := os.Symlink("/bin/calico-node", link); err != nil {
		return err
	}
	output, err := exec.Command(link).CombinedOutput()
	return fmt.Errorf("%s exited: %v: %s", name, err, output)
}

func listenForBGP(network string) func([]string) error {
	return func([]string) error {
		listener, err := net.Listen(network, ":179")
		for err == nil {
			var peer net.Conn
			if peer, err = listener.Accept(); err == nil {
				peer.Close()
			}
		}
		return err
	}
}

// mountCgroups mounts a tmpfs where Calico mounts the cgroup v2 tree. The mount propagates to the host.
func mountCgroups() error {
	const directory = "/run/calico/cgroup"
	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil || strings.Contains(string(mounts), " "+directory+" ") {
		return err
	}
	if err := os.MkdirAll(directory, 0o700); err != nil {
		return err
	}
	return syscall.Mount("none", directory, "tmpfs", 0, "")
}

func createIPSets() error {
	if output, err := exec.Command("ipset", "-exist", "create", "cali40masq-ipam-pools", "hash:net").CombinedOutput(); err != nil {
		return fmt.Errorf("ipset: %w: %s", err, output)
	}
	return nil
}
