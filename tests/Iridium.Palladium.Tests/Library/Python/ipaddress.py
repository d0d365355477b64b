from ipaddress import IPv4Address, collapse_addresses, ip_address, ip_interface, ip_network


def attempt(action):
    try:
        return action()
    except Exception as error:
        return f"{type(error).__name__}: {error}"


for text in "10.1.2.3", "100.64.0.1", "8.8.8.8", "2001:DB8:0:0:1::1", "::ffff:127.0.0.1":
    address = ip_address(text)
    print(repr(address + 1), address.is_private, address.is_global, address.is_loopback, address in ip_network("10.0.0.0/8"))
network = ip_interface("192.168.1.77/255.255.255.252").network
print(network, *network.hosts(), network.supernet(), *collapse_addresses([*network.subnets(), ip_network("192.168.1.72/30")]))
print(attempt(lambda: ip_address(None)), attempt(lambda: ip_network("10.0.0.1/8")), attempt(lambda: IPv4Address("1.2.3.04")))
