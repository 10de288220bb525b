import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import org.hyperledger.fabric.shim.ChaincodeBase;
import org.hyperledger.fabric.shim.ChaincodeServerProperties;
import org.hyperledger.fabric.shim.ChaincodeStub;
import org.hyperledger.fabric.shim.NettyChaincodeServer;
import org.hyperledger.fabric.shim.ResponseUtils;

/** This service gives the same endorsements as chaincode.js. */
public final class Service extends ChaincodeBase {
    @Override
    public Response init(ChaincodeStub stub) {
        return ResponseUtils.newSuccessResponse();
    }

    @Override
    public Response invoke(ChaincodeStub stub) {
        String key = stub.getParameters().get(0);
        stub.getState(key);
        stub.putStringState(key, "written");
        stub.setEvent("Written", key.getBytes(StandardCharsets.UTF_8));
        return ResponseUtils.newSuccessResponse();
    }

    public static void main(String[] args) throws Exception {
        String[] address = System.getenv("CHAINCODE_SERVER_ADDRESS").split(":");
        var properties = new ChaincodeServerProperties();
        properties.setServerAddress(new InetSocketAddress(address[0], Integer.parseInt(address[1])));
        var service = new Service();
        service.initializeLogging();
        service.processEnvironmentOptions();
        org.hyperledger.fabric.metrics.Metrics.initialize(service.getChaincodeConfig());
        org.hyperledger.fabric.traces.Traces.initialize(service.getChaincodeConfig());
        new NettyChaincodeServer(service, properties).start();
    }
}
