/*
 * Returns each packet that is routed to a TUN device after a fixed delay. This replaces netem, which many kernels lack.
 *
 *   delay DEVICE MILLISECONDS
 *
 * Creates the device, and then continues in the background until it is killed.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

enum { MAX_PACKET_BYTES = 1 << 17 };

struct packet {
    STAILQ_ENTRY(packet) link;
    int64_t due_millis;
    size_t size;
    char bytes[];
};

static STAILQ_HEAD(, packet) in_flight = STAILQ_HEAD_INITIALIZER(in_flight);

static int64_t now_millis(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t) now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* With these offloads, the kernel neither computes checksums nor splits large TCP segments, which saves CPU time. */
static int create_device(const char *name) {
    struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR};
    strncpy(request.ifr_name, name, IFNAMSIZ - 1);
    int device = open("/dev/net/tun", O_RDWR);
    if (device < 0 || ioctl(device, TUNSETIFF, &request) < 0
        || ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4) < 0) {
        err(1, "cannot create the TUN device %s", name);
    }
    return device;
}

static void receive(int device, int delay_millis) {
    static char buffer[MAX_PACKET_BYTES];
    ssize_t size = read(device, buffer, sizeof buffer);
    struct packet *packet = size < 0 ? NULL : malloc(sizeof *packet + size);
    if (packet == NULL) {
        err(1, "cannot receive a packet");
    }
    packet->due_millis = now_millis() + delay_millis;
    packet->size = size;
    memcpy(packet->bytes, buffer, size);
    STAILQ_INSERT_TAIL(&in_flight, packet, link);
}

/* Returns the milliseconds until the next packet is due, or -1 if there is none. */
static int send_due(int device) {
    struct packet *packet;
    while ((packet = STAILQ_FIRST(&in_flight)) != NULL) {
        int64_t remaining = packet->due_millis - now_millis();
        if (remaining > 0) {
            return (int) remaining;
        }
        if (write(device, packet->bytes, packet->size) < 0) {
            warn("cannot send a packet");
        }
        STAILQ_REMOVE_HEAD(&in_flight, link);
        free(packet);
    }
    return -1;
}

int main(int count, char **arguments) {
    if (count != 3) {
        errx(2, "usage: delay DEVICE MILLISECONDS");
    }
    int delay_millis = atoi(arguments[2]);
    struct pollfd device = {.fd = create_device(arguments[1]), .events = POLLIN};
    if (daemon(0, 1) < 0) {
        err(1, "cannot continue in the background");
    }
    for (;;) {
        if (poll(&device, 1, send_due(device.fd)) > 0) {
            receive(device.fd, delay_millis);
        }
    }
}
