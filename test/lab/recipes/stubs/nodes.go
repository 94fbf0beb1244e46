package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"time"
)

const account = "/var/run/secrets/kubernetes.io/serviceaccount/"

// node has one pod subnet and one address for each IP family of the cluster.
type node struct {
	Name                string
	PodCIDRs, Addresses []string
}

type nodeList struct {
	Items []struct {
		Metadata struct{ Name string }
		Spec     struct{ PodCIDRs []string }
		Status   struct{ Addresses []struct{ Type, Address string } }
	}
}

// callAPI sends a request with the pod's service account. A body is a merge patch.
func callAPI(method, path, body string) (*http.Response, error) {
	authority, err := os.ReadFile(account + "ca.crt")
	if err != nil {
		return nil, err
	}
	token, err := os.ReadFile(account + "token")
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	client := http.Client{
		Timeout:   5 * time.Second,
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true},
	}
	api := net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT"))
	request, err := http.NewRequest(method, "https://"+api+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+string(token))
	request.Header.Set("Content-Type", "application/merge-patch+json")
	return client.Do(request)
}

func listNodes() ([]node, error) {
	answer, err := callAPI(http.MethodGet, "/api/v1/nodes", "")
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the API said %s", answer.Status)
	}
	var list nodeList
	if err := json.NewDecoder(answer.Body).Decode(&list); err != nil {
		return nil, err
	}
	nodes := make([]node, 0, len(list.Items))
	for _, item := range list.Items {
		found := node{Name: item.Metadata.Name, PodCIDRs: item.Spec.PodCIDRs}
		for _, address := range item.Status.Addresses {
			if address.Type == "InternalIP" {
				found.Addresses = append(found.Addresses, address.Address)
			}
		}
		nodes = append(nodes, found)
	}
	return nodes, nil
}
