// Stubs for programs that Debian does not package, as one static binary that dispatches on argv[0]. They implement only what a
// cluster needs to consider them healthy.
package main

import (
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
)

var acts = map[string]func(args []string) error{
	"nerdctl":          nerdctl,
	"buildctl":         buildctl,
	"buildkitd":        buildkitd,
	"calico-ipam":      func([]string) error { return nil },
	"install":          installCNI,
	"calico-node":      calicoNode,
	"bird":             listenForBGP("tcp4"),
	"bird6":            listenForBGP("tcp6"),
	"calico-typha":     typha,
	"kube-controllers": kubeControllers,
	"check-status":     checkStatus,
	"etcd":             etcd,
	"coredns":          coredns,
}

func main() {
	name := filepath.Base(os.Args[0])
	act, known := acts[name]
	if !known {
		fmt.Fprintf(os.Stderr, "%s: the lab has no stub of this name\n", name)
		os.Exit(127)
	}
	if err := act(os.Args[1:]); err != nil {
		fmt.Fprintf(os.Stderr, "%s (konverge lab stub): %v\n", name, err)
		os.Exit(1)
	}
}

// serveOK responds with 200 to every request, and fails if it cannot listen.
func serveOK(address string) error {
	return http.ListenAndServe(address, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "OK")
	}))
}

// untilSignal runs the servers until one fails or SIGTERM or SIGINT arrives.
func untilSignal(servers ...func() error) error {
	failed := make(chan error, len(servers))
	for _, server := range servers {
		go func(run func() error) { failed <- run() }(server)
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM, syscall.SIGINT)
	select {
	case err := <-failed:
		return err
	case <-stop:
		return nil
	}
}
