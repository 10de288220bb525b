package assets;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import java.io.File;
import java.nio.file.Files;
import org.hyperledger.fabric.client.Contract;
import org.hyperledger.fabric.client.EndorseException;
import org.hyperledger.fabric.client.Gateway;
import org.hyperledger.fabric.client.identity.Identities;
import org.hyperledger.fabric.client.identity.Signers;
import org.hyperledger.fabric.client.identity.X509Identity;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Run it with: {@code grapevine dev --port 0 --chaincode assets=. --run 'mvn test'}. */
class AssetsTest {
    private static ManagedChannel connection;
    private static Contract contract;

    @BeforeAll
    static void connect() throws Exception {
        var tls = TlsChannelCredentials.newBuilder().trustManager(new File(variable("TLS_CERT_PATH"))).build();
        connection = Grpc.newChannelBuilder(variable("PEER_ENDPOINT"), tls).build();
        var certificate = Identities.readX509Certificate(firstFileIn("CERT_DIRECTORY_PATH"));
        var key = Identities.readPrivateKey(firstFileIn("KEY_DIRECTORY_PATH"));
        contract = Gateway.newInstance()
                .identity(new X509Identity(variable("MSP_ID"), certificate))
                .signer(Signers.newPrivateKeySigner(key))
                .connection(connection)
                .connect()
                .getNetwork(variable("CHANNEL_NAME"))
                .getContract(variable("CHAINCODE_NAME"));
        run("grapevine", "dev", "save", "empty");
    }

    @BeforeEach
    void restoreTheEmptyLedger() throws Exception {
        run("grapevine", "dev", "restore", "empty");
    }

    @AfterAll
    static void disconnect() {
        if (connection != null) {
            connection.shutdownNow();
        }
    }

    @Test
    void anAssetHasItsOwner() throws Exception {
        contract.submitTransaction("create", "bicycle", "alice");
        assertEquals("alice", new String(contract.evaluateTransaction("owner", "bicycle"), UTF_8));
    }

    @Test
    void anAssetIsCreatedOnlyOnce() throws Exception {
        contract.submitTransaction("create", "bicycle", "alice");
        var refusal = assertThrows(EndorseException.class, () -> contract.submitTransaction("create", "bicycle", "eve"));
        assertTrue(refusal.getDetails().get(0).getMessage().contains("exists already"));
    }

    private static String variable(String name) {
        assertNotNull(System.getenv(name), name + " is not set: run the test with `grapevine dev --run`");
        return System.getenv(name);
    }

    private static String firstFileIn(String folderVariable) throws Exception {
        return Files.readString(new File(variable(folderVariable)).listFiles()[0].toPath());
    }

    private static void run(String... command) throws Exception {
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        var output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, process.waitFor(), output);
    }
}
