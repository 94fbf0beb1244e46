package main

import (
	"fmt"
	"net"
	"os/exec"
	"strings"
)

const tunnel = "vxlan.calico"

// routePods routes the pod subnets of the other nodes: directly within a segment, and through VXLAN (IPv4 only) otherwise.
func routePods(name string) error {
	nodes, err := listNodes()
	if err != nil {
		return err
	}
	var self node
	for _, candidate := range nodes {
		if candidate.Name == name {
			self = candidate
		}
	}
	// Without this, a wrong name would replace the route to the node's own pods.
	if self.Name == "" {
		return fmt.Errorf("there is no Node %q", name)
	}
	var routes, peers []string
	for _, other := range nodes {
		for _, subnet := range other.PodCIDRs {
			address := ofFamily(other.Addresses, isIPv6(subnet))
			switch {
			case other.Name == name || address == "":
			case isOnLink(address):
				routes = append(routes, fmt.Sprintf("route replace %s via %s proto bird", subnet, address))
			case !isIPv6(subnet):
				gateway, mac := tunnelAddress(subnet), tunnelMAC(address)
				peers = append(peers, fmt.Sprintf("fdb replace %s dev %s dst %s", mac, tunnel, address))
				routes = append(routes,
					fmt.Sprintf("neighbour replace %s lladdr %s dev %s", gateway, mac, tunnel),
					fmt.Sprintf("route replace %s via %s dev %s onlink proto bird", subnet, gateway, tunnel))
			}
		}
	}
	if len(peers) > 0 {
		if err := createTunnel(self); err != nil {
			return err
		}
		if err := batch("bridge", peers); err != nil {
			return err
		}
	}
	return batch("ip", routes)
}

func createTunnel(self node) error {
	address, subnet := ofFamily(self.Addresses, false), ofFamily(self.PodCIDRs, false)
	if address == "" || subnet == "" {
		return fmt.Errorf("this node has no IPv4 address or no podCIDR")
	}
	commands := []string{
		fmt.Sprintf("address replace %s/32 dev %s", tunnelAddress(subnet), tunnel),
		fmt.Sprintf("link set %s up", tunnel),
	}
	if _, err := net.InterfaceByName(tunnel); err != nil {
		const add = "link add %s address %s mtu 1450 type vxlan id 4096 local %s dstport 4789 nolearning"
		commands = append([]string{fmt.Sprintf(add, tunnel, tunnelMAC(address), address)}, commands...)
	}
	return batch("ip", commands)
}

// tunnelAddress is the first address of a node's pod subnet, which no pod gets.
func tunnelAddress(subnet string) string {
	address, _, _ := strings.Cut(subnet, "/")
	return address
}

// tunnelMAC derives the MAC address of a node's tunnel from its IPv4 address, so that nodes need not exchange it.
func tunnelMAC(address string) string {
	return append(net.HardwareAddr{0x66, 0}, net.ParseIP(address).To4()...).String()
}

func isIPv6(addressOrSubnet string) bool {
	return strings.Contains(addressOrSubnet, ":")
}

func ofFamily(candidates []string, ipv6 bool) string {
	for _, candidate := range candidates {
		if isIPv6(candidate) == ipv6 {
			return candidate
		}
	}
	return ""
}

func isOnLink(address string) bool {
	own, _ := net.InterfaceAddrs()
	for _, entry := range own {
		if subnet, ok := entry.(*net.IPNet); ok && subnet.Contains(net.ParseIP(address)) {
			return true
		}
	}
	return false
}

// batch runs commands of ip or bridge in one process, and continues after a failure.
func batch(program string, commands []string) error {
	command := exec.Command(program, "-force", "-batch", "-")
	command.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", program, err, output)
	}
	return nil
}
