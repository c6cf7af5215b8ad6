// Where the credentials for S3 come from, and that new ones are used while a store is open. The
// services of roles are played by servers on 127.0.0.1.
#include <filesystem>
#include <latch>

#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "tests/contract/object_stores/scripted_s3.hpp"

namespace quorate::store {
namespace {

// The bucket accepts only the key `valid`, with the token `session`.
struct S3Credentials : ScriptedS3 {
    S3Credentials() {
        set("AWS_ACCESS_KEY_ID", "");
        set("AWS_SECRET_ACCESS_KEY", "");
        instead = [this](const HttpRequest& request) -> MaybeAnswer {
            if (request.header("authorization").find("=" + valid + "/") != std::string::npos &&
                request.header("x-amz-security-token") == session)
                return std::nullopt;
            return s3_error(400, "ExpiredToken");
        };
    }
    void write_profile(const std::string& profile = "default") const {
        std::ofstream(dir / "credentials") << "[" << profile << "]\naws_access_key_id = " << valid
                                           << "\naws_secret_access_key = secret\n";
    }

    std::string valid = "first";
    std::string session;
};

TEST_F(S3Credentials, WhatIsMissingIsNamed) {
    EXPECT_THAT(listing_of(url), HasSubstr("needs AWS_ACCESS_KEY_ID"));
    write_profile("night.ly");
    EXPECT_THAT(listing_of(url), HasSubstr("has no profile [default]"));
    set("AWS_PROFILE", "night.ly");
    EXPECT_EQ(listing_of(url), "ok");
    set("AWS_WEB_IDENTITY_TOKEN_FILE", dir / "token");
    EXPECT_THAT(listing_of(url), HasSubstr("AWS_ROLE_ARN: is not set"));
    set("AWS_SECRET_ACCESS_KEY", "secret");
    EXPECT_THAT(listing_of(url), HasSubstr("AWS_ACCESS_KEY_ID: is not set"));
}

TEST_F(S3Credentials, TheFileIsReadAsTheAwsCliReadsIt) {
    const std::string key = "aws_access_key_id = first\naws_secret_access_key = secret\n";
    for (const std::string& text :
         Names{"[default]\nAWS_ACCESS_KEY_ID = first\nAWS_SECRET_ACCESS_KEY = secret\n",
               "[default]\r\naws_access_key_id: first\r\naws_secret_access_key:a=b\r\n",
               "# mine\n[default] ; work\n  aws_access_key_id=first\n\n  aws_secret_access_key=s",
               "[default]\n" + key +
                   "[other]\ns3 =\n  endpoint_url = a\ns3api =\n  endpoint_url = a\n",
               "[default]\ns3 =\n  aws_access_key_id = nested\n" + key,
               "[DEFAULT]\naws_access_key_id = other\naws_secret_access_key = secret\n"
               "[default]\naws_access_key_id = first\n"}) {
        std::ofstream(dir / "credentials") << text;
        EXPECT_EQ(listing_of(url), "ok") << text;
    }
    session = "token";
    std::ofstream(dir / "credentials") << "[default]\n" << key << "aws_security_token = token\n";
    EXPECT_EQ(listing_of(url), "ok");
}

TEST_F(S3Credentials, AWrongLineOfTheFileIsNamedButNotQuoted) {
    for (const char* text : {"\nhidden = 1\n", "[default]\nhidden\n", "[hidden]\n[hidden]\n"}) {
        std::ofstream(dir / "credentials") << text;
        EXPECT_THAT(listing_of(url),
                    AllOf(HasSubstr("credentials: line 2 "), Not(HasSubstr("hidden"))));
    }
}

// With a hop limit of 1, a container can connect to the service, but gets no answer.
TEST_F(S3Credentials, AMetadataServiceThatDoesNotAnswerIsGivenUpWithinSeconds) {
    std::latch given_up(1);
    const test::ScriptedServer service([&](const HttpRequest&) {
        given_up.wait();
        return HttpAnswer{};
    });
    set("AWS_EC2_METADATA_SERVICE_ENDPOINT", service.url());
    set("AWS_EC2_METADATA_DISABLED", "");
    const Instant began = clock::since_boot();
    EXPECT_THAT(listing_of(url), AllOf(HasSubstr("timed out"), HasSubstr("hop limit of 2")));
    EXPECT_LT((clock::since_boot() - began).us, seconds(10).us);
    given_up.count_down();
}

TEST_F(S3Credentials, TheFileIsReadAgainEvenWithinAnUpload) {
    write_profile();
    auto store = *open_store(url);
    auto upload = *store->create("a");
    ASSERT_TRUE(upload->write(large.substr(0, upload_part_size + 1)));
    valid = "second";
    write_profile();
    EXPECT_EQ(outcome(upload->finish()), "ok");
}

TEST_F(S3Credentials, TheLastKeyServesWhileTheFileIsRewritten) {
    write_profile();
    auto store = *open_store(url);
    ASSERT_TRUE(store->objects());
    std::ofstream(dir / "credentials") << "";
    EXPECT_EQ(outcome(store->objects()), "ok");
    valid = "second";
    EXPECT_THAT(outcome(store->objects()), HasSubstr("has no profile"));
}

// Kubernetes renews a mounted Secret by replacing the link ..data.
TEST_F(S3Credentials, AMountedSecretOverridesTheEnvironmentAndIsReadAgain) {
    namespace fs = std::filesystem;
    const auto mount = [&] {
        const fs::path secrets = dir / "secrets";
        fs::create_directories(secrets / (".." + valid));
        for (const std::string name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"}) {
            std::ofstream(secrets / (".." + valid) / name) << valid << "\n";
            if (!fs::is_symlink(secrets / name))
                fs::create_symlink("..data/" + name, secrets / name);
        }
        fs::create_directory_symlink(".." + valid, secrets / "..new");
        fs::rename(secrets / "..new", secrets / "..data");
    };
    for (const char* name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"})
        set(name, "stale");
    mount();
    auto store = *open_store(url);
    EXPECT_EQ(outcome(store->objects()), "ok");
    valid = "second";
    mount();
    EXPECT_EQ(outcome(store->objects()), "ok");
}

TEST_F(S3Credentials, AStoreInUseDoesNotMoveToAnotherServer) {
    write_profile();
    auto store = *open_store(url);
    ASSERT_TRUE(store->objects());
    write_secret("AWS_ENDPOINT_URL", server.url("localhost"));
    EXPECT_THAT(outcome(store->objects()), HasSubstr("has changed while the store was in use"));
}

struct S3Role : S3Credentials, testing::WithParamInterface<const char*> {
    S3Role() {
        session = "session-token";
        renew_identity("identity-1");
        if (kind == "web_identity") {
            set("AWS_ENDPOINT_URL_STS", service.url());
            set("AWS_ROLE_ARN", "arn:aws:iam::1:role/backup");
            set("AWS_WEB_IDENTITY_TOKEN_FILE", dir / "token");
        } else if (kind == "container") {
            set("AWS_CONTAINER_CREDENTIALS_FULL_URI", service.url() + "/v1/credentials");
            set("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", dir / "token");
        } else {
            set("AWS_EC2_METADATA_SERVICE_ENDPOINT", service.url());
            set("AWS_EC2_METADATA_DISABLED", "");
        }
    }
    void renew_identity(const std::string& next) {
        identity = next;
        std::ofstream(dir / "token") << identity << "\n";
    }

    HttpAnswer as_service(const HttpRequest& request) {
        const std::string expiry = utc_text(clock::wall() + lifetime);
        if (request.method == "PUT" && request.target == "/latest/api/token")
            return {200, identity};
        const bool trusted = request.header("authorization") == identity ||
                             request.header("x-aws-ec2-metadata-token") == identity ||
                             request.body ==
                                 "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&"
                                 "RoleArn=arn%3Aaws%3Aiam%3A%3A1%3Arole%2Fbackup&"
                                 "RoleSessionName=quorate&WebIdentityToken=" +
                                     identity;
        if (!trusted || revoked)
            return {403, "<ErrorResponse>" + s3_error(403, "AccessDenied", identity).body +
                             "</ErrorResponse>"};
        if (request.target == "/latest/meta-data/iam/security-credentials/") return {200, "backup"};
        ++grants;
        if (request.method == "POST")
            return {200, "<R><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>" + valid +
                             "</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>" +
                             session + "</SessionToken><Expiration>" + expiry +
                             "</Expiration></Credentials></AssumeRoleWithWebIdentityResult></R>"};
        return {200, R"({"AccessKeyId": ")" + valid + R"(", "SecretAccessKey": "s", "Token": ")" +
                         session + R"(", "Expiration": ")" + expiry + "\"}"};
    }

    const std::string kind = GetParam();
    std::string identity;
    Span lifetime = hours(1);
    bool revoked = false;
    int grants = 0;
    test::ScriptedServer service{
        [this](const HttpRequest& request) { return as_service(request); }};
};
INSTANTIATE_TEST_SUITE_P(Of, S3Role, testing::Values("web_identity", "container", "instance"),
                         [](const auto& kind) { return std::string(kind.param); });

TEST_P(S3Role, IsAskedOnceForManyRequests) {
    auto store = *open_store(url);
    ASSERT_EQ(outcome(put(*store, "a", "small")), "ok");
    EXPECT_EQ(get(*store, "a"), "small");
    EXPECT_EQ(grants, 1);
}

TEST_P(S3Role, IsRenewedWhenItExpiresBeforeTheBucketRefusesIt) {
    lifetime = Span{};
    auto store = *open_store(url);
    ASSERT_EQ(outcome(store->objects()), "ok");
    valid = "second";
    renew_identity("identity-2");
    EXPECT_EQ(outcome(store->objects()), "ok");
    EXPECT_EQ(server.requests().size(), 2U);
}

TEST_P(S3Role, IsRenewedWhenTheBucketRefusesIt) {
    auto store = *open_store(url);
    ASSERT_EQ(outcome(store->objects()), "ok");
    valid = "second";
    EXPECT_EQ(outcome(put(*store, "a", "small")), "ok");
}

TEST_P(S3Role, ThatIsRefusedIsNamedWithoutItsToken) {
    revoked = true;
    EXPECT_THAT(listing_of(url),
                AllOf(HasSubstr("HTTP 403"), HasSubstr("role"), Not(HasSubstr(identity))));
}

TEST_F(S3Credentials, AContainersTokenGoesToNoOtherMachineWithoutTls) {
    set("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.stranger.invalid/credentials");
    EXPECT_THAT(listing_of(url), HasSubstr("must use https"));
}

}  // namespace
}  // namespace quorate::store
