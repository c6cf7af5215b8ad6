// The ids of all rules. A rule is a row of a table; its id appears in the code, the journal, the
// logs, docs/rules.md and the tests. Never reuse a number: old journals contain it. The last ids of
// each group are spare, so that a new rule takes the next one without a change of this file, which
// everything includes. The group R is full; J continues it.
#pragma once

#include <cstdint>

namespace quorate {

// clang-format off
enum class RuleId : std::uint16_t {
    // replica: this agent's volume and its etcd (core/lifecycles/replica.cpp)
    R01 = 101, R02, R03, R04, R05, R06, R07, R08, R09, R10, R11, R12, R13, R14, R15, R16, R17, R18,
    R19, R20, R21, R22, R23, R24, R25, R26, R27, R28, R29, R30, R31, R32, R33, R34, R35, R36, R37,
    R38, R39, R40, R41, R42, R43, R44, R45, R46, R47, R48, R49, R50,
    // volume: how one start claims the volume (core/lifecycles/volume.cpp)
    V01 = 151, V02, V03, V04, V05, V06, V07, V08, V09, V10, V11, V12, V13, V14, V15, V16, V17, V18,
    V19, V20,
    // process: the etcd process (core/lifecycles/process.cpp)
    P01 = 201, P02, P03, P04, P05, P06, P07, P08, P09, P10, P11, P12, P13, P14, P15, P16, P17, P18,
    P19, P20,
    // member: one entry of the member list (core/lifecycles/member.cpp)
    M01 = 301, M02, M03, M04, M05, M06, M07, M08, M09, M10, M11, M12, M13, M14, M15, M16, M17, M18,
    M19, M20, M21, M22, M23, M24, M25, M26, M27, M28, M29, M30,
    // cluster (core/lifecycles/cluster.cpp)
    C01 = 401, C02, C03, C04, C05, C06, C07, C08, C09, C10, C11, C12, C13, C14, C15, C16, C17, C18,
    C19, C20, C21, C22, C23, C24, C25, C26, C27, C28, C29, C30, C31, C32, C33, C34, C35, C36, C37,
    C38, C39, C40,
    // membership_change: one member is added or removed (core/lifecycles/membership_change.cpp)
    H01 = 501, H02, H03, H04, H05, H06, H07, H08, H09, H10, H11, H12, H13, H14, H15, H16, H17, H18,
    H19, H20, H21, H22, H23, H24, H25, H26, H27, H28, H29, H30, H31, H32, H33, H34, H35, H36, H37,
    H38, H39, H40,
    // lease (core/lifecycles/lease.cpp)
    A01 = 601, A02, A03, A04, A05, A06, A07, A08, A09, A10, A11, A12,
    // what a replica may do with its volume (core/rules/recovery_table.cpp)
    D01 = 701, D02, D03, D04, D05, D06, D07, D08, D09, D10, D11, D12, D13, D14, D15, D16, D17, D18,
    D19, D20,
    // evidence that the core asks for (core/rules/looking.cpp)
    E01 = 801, E02, E03, E04, E05, E06, E07, E08, E09, E10, E11, E12,
    // the planner's reasons to wait or refuse (core/rules/membership_plan.cpp)
    N01 = 901, N02, N03, N04, N05, N06, N07, N08, N09, N10, N11, N12, N13, N14, N15, N16, N17, N18,
    N19, N20,
    // alarm: CORRUPT (core/lifecycles/alarm.cpp)
    K01 = 1001, K02, K03, K04, K05, K06, K07, K08, K09, K10, K11, K12, K13, K14, K15, K16, K17, K18,
    K19, K20,
    // space: NOSPACE (core/lifecycles/space.cpp)
    B01 = 1101, B02, B03, B04, B05, B06, B07, B08, B09, B10, B11, B12, B13, B14, B15, B16, B17, B18,
    B19, B20, B21, B22, B23, B24, B25, B26, B27, B28, B29, B30,
    // version gates (core/rules/version_gate.cpp)
    U01 = 1201, U02, U03, U04, U05, U06, U07, U08, U09, U10, U11, U12, U13, U14, U15, U16,
    // what may be done with a volume (core/rules/volume_table.cpp)
    X01 = 1301, X02, X03, X04, X05, X06, X07, X08, X09, X10, X11, X12, X13, X14, X15, X16, X17, X18,
    X19, X20, X21, X22, X23, X24, X25, X26, X27, X28, X29, X30, X31, X32, X33, X34, X35, X36, X37,
    X38, X39, X40, X41, X42, X43, X44, X45, X46, X47, X48, X49, X50,
    // backup: which agent backs up the cluster, and how (core/lifecycles/backup.cpp)
    Q01 = 1401, Q02, Q03, Q04, Q05, Q06, Q07, Q08, Q09, Q10, Q11, Q12, Q13, Q14, Q15, Q16, Q17, Q18,
    Q19, Q20, Q21, Q22, Q23, Q24, Q25, Q26, Q27, Q28, Q29, Q30, Q31, Q32, Q33, Q34, Q35, Q36, Q37,
    Q38, Q39, Q40, Q41, Q42, Q43, Q44, Q45, Q46, Q47, Q48, Q49, Q50,
    // migration: another store moves into etcd (core/lifecycles/migration.cpp)
    G01 = 1501, G02, G03, G04, G05, G06, G07, G08, G09, G10, G11, G12, G13, G14, G15, G16, G17, G18,
    G19, G20, G21, G22, G23, G24, G25, G26, G27, G28, G29, G30, G31, G32, G33, G34, G35,
    // request: a person's request gets into the record (core/lifecycles/request.cpp)
    O01 = 1601, O02, O03, O04, O05, O06, O07, O08, O09, O10, O11, O12, O13, O14, O15, O16,
    // restore (core/lifecycles/restore.cpp)
    W01 = 1701, W02, W03, W04, W05, W06, W07, W08, W09, W10, W11, W12, W13, W14, W15, W16, W17, W18,
    W19, W20, W21, W22, W23, W24, W25, W26, W27, W28, W29, W30,
    // rollout: the progress of a rolling restart (core/lifecycles/rollout.cpp)
    T01 = 1801, T02, T03, T04, T05, T06, T07, T08, T09, T10, T11, T12, T13, T14, T15, T16, T17, T18,
    T19, T20,
    // restart: a planned stop of this replica (core/lifecycles/restart.cpp)
    Y01 = 1901, Y02, Y03, Y04, Y05, Y06, Y07, Y08, Y09, Y10, Y11, Y12, Y13, Y14, Y15, Y16, Y17, Y18,
    Y19, Y20, Y21, Y22, Y23, Y24, Y25, Y26, Y27, Y28, Y29, Y30,
    // further rules of the replica (core/lifecycles/replica.cpp)
    J01 = 2001, J02, J03, J04, J05, J06, J07, J08, J09, J10, J11, J12, J13, J14, J15, J16, J17, J18,
    J19, J20,
    // retention: former data is deleted (core/lifecycles/retention.cpp)
    F01 = 2101, F02, F03, F04, F05, F06, F07, F08, F09, F10, F11, F12,
    // tuning: the leader has a slow disk (core/lifecycles/tuning.cpp)
    I01 = 2201, I02, I03, I04, I05, I06, I07, I08, I09, I10, I11, I12,
    // downgrade: etcd converts its data (core/lifecycles/downgrade.cpp)
    Z01 = 2301, Z02, Z03, Z04, Z05, Z06, Z07, Z08, Z09, Z10, Z11, Z12,
    // features: the cluster uses what every build has (core/lifecycles/features.cpp)
    Z21 = 2321, Z22, Z23, Z24, Z25, Z26, Z27, Z28,
    // maintenance: a replica is left alone for a time (core/lifecycles/maintenance.cpp)
    Z31 = 2331, Z32, Z33, Z34, Z35, Z36, Z37, Z38, Z39, Z40, Z41, Z42,
};
// clang-format on

enum class Machine : std::uint8_t {
    replica,
    volume,
    process,
    member,
    cluster,
    membership_change,
    authority,
    look,  // no lifecycle: the core asks for evidence
    alarm,
    space,
    backup,
    request,
    restore,
    rollout,
    restart,
    retention,
    tuning,
    downgrade,
    features,
    maintenance,
};

enum class Verdict : std::uint8_t {
    taken,    // the rule answered
    refused,  // its proviso did not hold
    no_row,   // only in journals of older releases
};

}  // namespace quorate
