package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	felixHealth     = "127.0.0.1:9099"
	controllersMark = "/tmp/kube-controllers.ready"
)

func typha([]string) error {
	return untilSignal(
		func() error { return serveOK("127.0.0.1:9098") },
		func() error { return serveOK(":5473") },
	)
}

func kubeControllers([]string) error {
	return untilSignal(func() error {
		for {
			if _, err := listNodes(); err == nil {
				os.WriteFile(controllersMark, nil, 0o644)
			}
			time.Sleep(10 * time.Second)
		}
	})
}

func checkStatus([]string) error {
	_, err := os.Stat(controllersMark)
	return err
}

// installCNI writes the CNI configuration once this node has a podCIDR.
func installCNI([]string) error {
	for _, plugin := range []string{"calico", "calico-ipam"} {
		if err := os.WriteFile("/host/opt/cni/bin/"+plugin, []byte("#!/bin/false\n"), 0o755); err != nil {
			return err
		}
	}
	name := os.Getenv("KUBERNETES_NODE_NAME")
	for {
		nodes, err := listNodes()
		if err == nil {
			for _, node := range nodes {
				if node.Name == name && len(node.PodCIDRs) > 0 {
					return writeConflist(node.PodCIDRs)
				}
			}
			err = fmt.Errorf("node %q has no podCIDR", name)
		}
		fmt.Println("waiting:", err)
		time.Sleep(2 * time.Second)
	}
}

func writeConflist(podCIDRs []string) error {
	var ranges, routes []interface{}
	for _, subnet := range podCIDRs {
		everything := "0.0.0.0/0"
		if isIPv6(subnet) {
			everything = "::/0"
		}
		ranges = append(ranges, []interface{}{map[string]string{"subnet": subnet}})
		routes = append(routes, map[string]string{"dst": everything})
	}
	conflist := map[string]interface{}{
		"name":       "k8s-pod-network",
		"cniVersion": "0.3.1",
		"plugins": []interface{}{
			map[string]interface{}{
				"type": "bridge", "bridge": "cni0", "isGateway": true, "ipMasq": true, "hairpinMode": true,
				"ipam": map[string]interface{}{
					"type":   "host-local",
					"ranges": ranges,
					"routes": routes,
				},
			},
			map[string]interface{}{
				"type": "portmap", "snat": true, "capabilities": map[string]bool{"portMappings": true},
			},
		},
	}
	text, err := json.MarshalIndent(conflist, "", "  ")
	if err != nil {
		return err
	}
	directory := "/host/etc/cni/net.d"
	temporary := filepath.Join(directory, ".10-calico.conflist.new")
	if err := os.WriteFile(temporary, append(text, '\n'), 0o600); err != nil {
		return err
	}
	return os.Rename(temporary, filepath.Join(directory, "10-calico.conflist"))
}

// calicoNode maintains routes to the pod subnets of the other nodes. As with Felix, probes query the running process.
func calicoNode(args []string) error {
	joined := strings.Join(args, " ")
	switch {
	case strings.Contains(joined, "-init"), strings.Contains(joined, "-shutdown"):
		return nil
	case strings.Contains(joined, "-live"), strings.Contains(joined, "-ready"):
		answer, err := http.Get("http://" + felixHealth)
		if err != nil {
			return err
		}
		return answer.Body.Close()
	}
	if err := mountCgroups(); err != nil {
		return err
	}
	if err := createIPSets(); err != nil {
		return err
	}
	return untilSignal(append(
		birdDaemons(),
		func() error { return serveOK(felixHealth) },
		func() error {
			for {
				if err := routePods(os.Getenv("NODENAME")); err != nil {
					fmt.Println("routes:", err)
				}
				if err := recordAddresses(); err != nil {
					fmt.Println("addresses:", err)
				}
				time.Sleep(5 * time.Second)
			}
		},
	)...)
}
