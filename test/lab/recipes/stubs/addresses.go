package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
)

// cachedResult is what libcni keeps of an ADD.
type cachedResult struct {
	ContainerID string
	CniArgs     [][2]string
	Result      struct{ IPs []struct{ Address string } }
}

// recordAddresses annotates each pod with its address. Like Calico's CNI plugin, it does so once for each sandbox, and does
// not repair a record that a restore has rolled back.
func recordAddresses() error {
	files, _ := filepath.Glob("/host/var/lib/cni/results/*-eth0")
	for _, file := range files {
		var sandbox cachedResult
		text, err := os.ReadFile(file)
		if err != nil || json.Unmarshal(text, &sandbox) != nil || len(sandbox.Result.IPs) == 0 {
			continue
		}
		done := "/var/lib/calico/recorded-" + sandbox.ContainerID
		if _, err := os.Stat(done); err == nil {
			continue
		}
		if err := annotate(sandbox); err != nil {
			return err
		}
		if err := os.WriteFile(done, nil, 0o600); err != nil {
			return err
		}
	}
	return nil
}

func annotate(sandbox cachedResult) error {
	args := map[string]string{}
	for _, pair := range sandbox.CniArgs {
		args[pair[0]] = pair[1]
	}
	address, _, _ := strings.Cut(sandbox.Result.IPs[0].Address, "/")
	path := fmt.Sprintf("/api/v1/namespaces/%s/pods/%s/status", args["K8S_POD_NAMESPACE"], args["K8S_POD_NAME"])
	const patch = `{"metadata":{"uid":%q,"annotations":{"cni.projectcalico.org/podIP":"%s/32"}}}`
	answer, err := callAPI(http.MethodPatch, path, fmt.Sprintf(patch, args["K8S_POD_UID"], address))
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	switch answer.StatusCode {
	// The last three mean that the pod is gone, or that another one has its name.
	case http.StatusOK, http.StatusNotFound, http.StatusConflict, http.StatusUnprocessableEntity:
		return nil
	}
	return fmt.Errorf("the API said %s", answer.Status)
}
