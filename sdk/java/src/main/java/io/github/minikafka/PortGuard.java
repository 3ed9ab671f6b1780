package io.github.minikafka;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps the ports of a closed cluster for the next one. Linux gives a bound port to nobody who asks for a free one, but lets a
 * broker listen on it. Other systems would refuse the broker, and there the cluster picks ports that they do not hand out.
 */
final class PortGuard implements AutoCloseable {
    private final List<Socket> sockets = new ArrayList<>();

    PortGuard(String bootstrapServers) {
        if (System.getProperty("os.name").equals("Linux")) {
            for (String address : bootstrapServers.split(",")) {
                bind(URI.create("//" + address));
            }
        }
    }

    private void bind(URI address) {
        Socket socket = new Socket();
        sockets.add(socket);
        try {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(address.getHost(), address.getPort()));
        } catch (IOException | IllegalArgumentException notOurs) {
            // The next cluster says so if the port is taken.
        }
    }

    @Override
    public void close() {
        for (Socket socket : sockets) {
            try {
                socket.close();
            } catch (IOException hasNoConnection) {
                // Nothing is lost.
            }
        }
    }
}
