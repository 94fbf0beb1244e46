package main

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"syscall"
)

func execute(program string, args ...string) error {
	return syscall.Exec(program, append([]string{program}, args...), os.Environ())
}

// etcd starts etcd 3.5 in an image tagged 3.6. Two flags are translated to their 3.5 names.
func etcd(args []string) error {
	older := strings.NewReplacer(
		"--feature-gates=InitialCorruptCheck=", "--experimental-initial-corrupt-check=",
		"--watch-progress-notify-interval=", "--experimental-watch-progress-notify-interval=",
	)
	for i, arg := range args {
		args[i] = older.Replace(arg)
	}
	return execute("/usr/local/libexec/etcd", args...)
}

// coredns starts CoreDNS 1.8.4 without the `disable` lines that kubeadm writes under `cache`, which it rejects.
func coredns(args []string) error {
	if len(args) != 2 || args[0] != "-conf" {
		return errors.New("only -conf FILE is answered")
	}
	corefile, err := os.ReadFile(args[1])
	if err != nil {
		return err
	}
	// The root file system is read-only.
	const accepted = "/dev/shm/Corefile"
	rejected := regexp.MustCompile(`(?m)^ *disable (success|denial).*\n`)
	if err := os.WriteFile(accepted, rejected.ReplaceAll(corefile, nil), 0o644); err != nil {
		return err
	}
	return execute("/usr/bin/coredns", "-conf", accepted)
}
